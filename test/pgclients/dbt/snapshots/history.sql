{% snapshot history %}
{{ config(unique_key='customer', strategy='check', check_cols=['total']) }}
select customer, total from {{ ref('by_customer') }}
{% endsnapshot %}
