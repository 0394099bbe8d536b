with found as (select distinct unnest(string_split(body, ' ')) as word, id from '$input/documents.parquet')
select word, list_sort(list(id)) as documents from found group by word
