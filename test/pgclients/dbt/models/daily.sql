{{ config(materialized='incremental') }}
select day, sum(amount) as total from {{ ref('paid') }}
{% if is_incremental() %} where day > (select max(day) from {{ this }}) {% endif %}
group by 1
