with recursive edges as materialized (
    from read_csv('$input/links.csv', header = true, columns = {src: 'bigint', dst: 'bigint'})),
degrees as materialized (select src, count(*) as n from edges group by src),
links as materialized (from edges join degrees using (src)),
ranks(round, node, rank) as (
    select 0, src, 1::double from degrees
    union all
    select round + 1, dst, 0.15 + 0.85 * sum(rank / n) from links join ranks on src = node where round < 100
    group by round, dst)
select node, rank from ranks where round = 100
