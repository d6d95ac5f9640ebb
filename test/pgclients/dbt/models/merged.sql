{{ config(materialized='incremental', unique_key='customer', incremental_strategy='merge') }}
select customer, total from {{ ref('by_customer') }}
