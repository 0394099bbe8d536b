select avg("UserID") as mean
from hits
