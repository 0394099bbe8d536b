select * replace (x1 * 2 as x1, upper(s1) as s1) from '$input/wide.parquet' where not b1
