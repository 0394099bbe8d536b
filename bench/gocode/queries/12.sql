select name, max(version) as version, arg_max(content, version) as content from '$input/blobs.parquet' group by name
