{{ config(materialized='incremental', unique_key='customer', on_schema_change='append_new_columns') }}
select customer, max(day) as day {% if is_incremental() %}, min(id) as first_id {% endif %}
from {{ ref('orders') }} group by 1
