"""Seeded random numbers for the generators, as DuckDB macros.

A draw depends on a number and on a name, so that the draws of one row are independent, and another table can repeat them.
"""

SEED = 1

MACROS = f"""
    create macro uniform(i, name) as (hash(xor(i::ubigint, hash(name || '{SEED}'))) >> 11)::bigint::double / pow(2, 53);
    create macro below(n, i, name) as floor(n::double * uniform(i, name))::bigint;
    create macro skewed(n, i, name) as floor(n::double * pow(uniform(i, name), 3))::bigint;
    create macro pick(choices, i, name) as choices[1 + skewed(len(choices), i, name)];
"""
