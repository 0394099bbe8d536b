package engine

import (
	"time"

	"fletch/internal/base/data/batch"
)

// Date is a day of the calendar, without a time of day or a zone. It takes four bytes. Text formats write it as 2026-05-01, and Parquet and
// Arrow as a DATE.
//
// A Date counts the days since 1970-01-01, which is its zero value. So dates compare with < and ==, d+1 is the next day, and int(a-b) is the
// number of days between two dates. Its methods are Year, Month, Day, Date, Weekday, AddDate, Time and String.
//
// To give it another name, declare an alias: type Day = engine.Date. A type defined from it, without the =, is a plain int32.
type Date = batch.Date

// NewDate returns a date: NewDate(2026, time.May, 1). Like time.Date, it normalizes months and days outside their ranges.
func NewDate(year int, month time.Month, day int) Date { return batch.NewDate(year, month, day) }

// DateOf returns the date of t in t's zone. Times from files are in UTC, so for the date in another zone, pass t.In(zone).
func DateOf(t time.Time) Date { return batch.DateOf(t) }

// ParseDate reads a date such as 2026-05-01.
func ParseDate(text string) (Date, error) { return batch.ParseDate(text) }
