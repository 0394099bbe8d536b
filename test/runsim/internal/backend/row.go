package backend

import "fletch/test/runsim/internal/oracle"

// Row has the columns of oracle.Row that all inputs and outputs have.
type Row struct {
	ID      int64  `fletch:"id" json:"id"`
	Version int64  `fletch:"version" json:"version"`
	File    int64  `fletch:"file" json:"file"`
	Region  string `fletch:"region" json:"region"`
	Origin  int    `fletch:"origin" json:"origin"`
	Try     int    `fletch:"try" json:"try"`
	Code    int    `fletch:"code" json:"code"`
	Run     string `fletch:"run" json:"run"`
}

// RowOf returns the row of an input that has a record.
func RowOf(r oracle.Record) Row {
	return Row{ID: r.ID, Version: r.Version, File: r.File, Region: r.Region}
}

// Seen returns what the oracle sees of a row.
func (r Row) Seen() oracle.Row {
	return oracle.Row{
		ID: r.ID, Version: r.Version, File: r.File, Region: r.Region, Origin: r.Origin,
		Try: r.Try, Code: r.Code, Run: r.Run,
	}
}
