select x.id1, x.id2, x.id3, x.id4, x.id5, x.id6, x.v1,
    y.id1 as y_id1, y.id2 as y_id2, y.id4 as y_id4, y.id5 as y_id5, y.id6 as y_id6, y.v2
from y join x on y.id3 = x.id3
