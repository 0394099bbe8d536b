select sum("AdvEngineID") as engines, count(*) as n, avg("ResolutionWidth") as mean
from hits
