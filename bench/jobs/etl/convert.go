package main

import (
	"strings"
	"time"

	"fletch/engine"
	"fletch/format/csvio"
)

type trip struct {
	ID                                  int64
	Vendor                              string
	Pickup, Dropoff                     time.Time
	Passengers                          engine.Optional[int64]
	Distance, Latitude, Longitude, Fare float64
	Card                                bool
	Address                             string
}

// convertCSV keeps the trips that went somewhere.
func convertCSV(in inputs) engine.Dataset[trip] {
	return engine.Filter(csvio.Read[trip](in.job, in.dir+"/trips.csv"), func(t trip) bool { return t.Distance > 0 })
}

type wide struct {
	ID                                    int64
	TS                                    time.Time
	N1, N2, N3, N4, N5, N6, N7, N8        int64
	N9, N10, N11, N12, N13, N14, N15, N16 int64
	X1, X2, X3, X4, X5, X6                float64
	X7, X8, X9, X10, X11, X12             float64
	S1, S2, S3, S4, S5, S6                string
	S7, S8, S9, S10, S11, S12             string
	H1, H2, H3, H4                        string // 32 or 64 hexadecimal digits
	B1, B2, B3, B4                        bool
	O1, O2, O3, O4                        engine.Optional[int64]
}

// rewrite drops a tenth of the rows and changes two of the 54 columns.
func rewrite(in inputs) engine.Dataset[wide] {
	kept := engine.Filter(read[wide](in, "wide"), func(w wide) bool { return !w.B1 })
	return engine.Map(kept, func(w wide) wide {
		w.X1 *= 2
		w.S1 = strings.ToUpper(w.S1)
		return w
	})
}
