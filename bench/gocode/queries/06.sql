with recursive points as materialized (
    select id,
        vector[1] as x1, vector[2] as x2, vector[3] as x3, vector[4] as x4,
        vector[5] as x5, vector[6] as x6, vector[7] as x7, vector[8] as x8,
        vector[9] as x9, vector[10] as x10, vector[11] as x11, vector[12] as x12,
        vector[13] as x13, vector[14] as x14, vector[15] as x15, vector[16] as x16
    from '$input/points.parquet'),
centres(round, centre, c1, c2, c3, c4, c5, c6, c7, c8, c9, c10, c11, c12, c13, c14, c15, c16) as (
    select 0, * from points where id < 32
    union all
    select round + 1, nearest % 32, floor(avg(columns('x\d+')))::float
    from (
        select round, id, min(32 * (
            (x1 - c1) * (x1 - c1) + (x2 - c2) * (x2 - c2) + (x3 - c3) * (x3 - c3) + (x4 - c4) * (x4 - c4) +
            (x5 - c5) * (x5 - c5) + (x6 - c6) * (x6 - c6) + (x7 - c7) * (x7 - c7) + (x8 - c8) * (x8 - c8) +
            (x9 - c9) * (x9 - c9) + (x10 - c10) * (x10 - c10) + (x11 - c11) * (x11 - c11) + (x12 - c12) * (x12 - c12) +
            (x13 - c13) * (x13 - c13) + (x14 - c14) * (x14 - c14) + (x15 - c15) * (x15 - c15) + (x16 - c16) * (x16 - c16)
        )::bigint + centre) as nearest
        from points, centres where round < 10 group by all)
    join points using (id) group by all)
select centre as id, list_value(*columns('c\d+')) as vector from centres where round = 10
