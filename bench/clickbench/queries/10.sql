select "MobilePhoneModel", count(distinct "UserID") as users
from hits
where "MobilePhoneModel" <> ''
group by "MobilePhoneModel"
order by users desc, "MobilePhoneModel"
limit 10
