with visits as materialized (
    from read_csv('$input/visits.csv', header = true, columns = {page: 'bigint', visitor: 'bigint', country: 'text'})),
histograms as (select page, country, count(*) as n from visits group by all)
from (select page, count(distinct visitor) as visitors from visits group by page)
join (select page, count(*) as countries, arg_min(country, (-n, country)) as topcountry from histograms group by page)
using (page)
