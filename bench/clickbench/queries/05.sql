select count(distinct "SearchPhrase") as phrases
from hits
