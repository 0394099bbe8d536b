select count(distinct "UserID") as users
from hits
