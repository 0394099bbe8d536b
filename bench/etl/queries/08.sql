with edges as (
    select distinct least(src, dst) as src, greatest(src, dst) as dst from '$input/friends.parquet' where src <> dst)
select count(*) as triangles
from edges a join edges b on a.dst = b.src semi join edges c on c.src = a.src and c.dst = b.dst
