with degrees as (select src, count(*) as n from '$input/links.parquet' group by src),
links as materialized (from '$input/links.parquet' join degrees using (src)),
r0(id, rank) as (select src, 1::double from degrees),
r1(id, rank) as (select dst, 0.15 + 0.85 * sum(rank / n) from links join r0 on src = id group by dst),
r2(id, rank) as (select dst, 0.15 + 0.85 * sum(rank / n) from links join r1 on src = id group by dst),
r3(id, rank) as (select dst, 0.15 + 0.85 * sum(rank / n) from links join r2 on src = id group by dst),
r4(id, rank) as (select dst, 0.15 + 0.85 * sum(rank / n) from links join r3 on src = id group by dst),
r5(id, rank) as (select dst, 0.15 + 0.85 * sum(rank / n) from links join r4 on src = id group by dst),
r6(id, rank) as (select dst, 0.15 + 0.85 * sum(rank / n) from links join r5 on src = id group by dst),
r7(id, rank) as (select dst, 0.15 + 0.85 * sum(rank / n) from links join r6 on src = id group by dst),
r8(id, rank) as (select dst, 0.15 + 0.85 * sum(rank / n) from links join r7 on src = id group by dst),
r9(id, rank) as (select dst, 0.15 + 0.85 * sum(rank / n) from links join r8 on src = id group by dst)
select dst as id, 0.15 + 0.85 * sum(rank / n) as rank from links join r9 on src = id group by dst
