select min("EventDate") as earliest, max("EventDate") as latest
from hits
