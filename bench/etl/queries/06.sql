with words as (select unnest(string_split(body, ' ')) as word, id as document from '$input/documents.parquet'),
terms as (select word, document, count(*) as n from words group by all),
weights as (
    select word, ln((select count(*) from '$input/documents.parquet') / count(*)) as idf from terms group by word)
select word, document, n * idf as score from terms join weights using (word)
