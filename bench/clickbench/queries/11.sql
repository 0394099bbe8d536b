select "MobilePhone", "MobilePhoneModel", count(distinct "UserID") as users
from hits
where "MobilePhoneModel" <> ''
group by "MobilePhone", "MobilePhoneModel"
order by users desc, "MobilePhone", "MobilePhoneModel"
limit 10
