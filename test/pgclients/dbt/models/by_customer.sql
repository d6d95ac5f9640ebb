{{ config(materialized='table', indexes=[{'columns': ['customer']}]) }}
select customer, sum(amount) as total, count(*) as orders from {{ ref('paid') }} group by 1
