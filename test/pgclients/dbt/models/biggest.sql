{{ config(materialized='materialized_view') }}
select customer, max(total) as total from {{ ref('merged') }} group by 1
