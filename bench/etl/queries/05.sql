from '$input/customers.parquet' qualify row_number() over (partition by id order by version desc) = 1
