select count(*) as n
from hits
