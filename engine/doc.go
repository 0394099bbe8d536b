// Package engine provides the typed datasets and operators from which a job is built.
//
// Most jobs need only these 18 operators:
//
//   - [Map] turns each record into another.
//   - [Filter] keeps the records that pass a test.
//   - [FlatMap] turns each record into any number of records.
//   - [Process] does the same with a function that can fail, count or log.
//   - [JoinOn] combines the matching records of two datasets.
//   - [LeftJoinOn] also keeps the left records that have no match.
//   - [JoinAll] joins three or more datasets, in an order that Fletch chooses.
//   - [Summarize] groups and aggregates, like SQL's GROUP BY, with the columns of package [agg].
//   - [Count] counts how often each record occurs.
//   - [Distinct] removes duplicates.
//   - [KeyBy] gives each record a key to group by.
//   - [Reduce] combines each key's values into one, with a function of two values.
//   - [ProcessGroups] passes each key's values, optionally sorted, to a reducer: see docs/guide/mapreduce.md.
//   - [NewLookup] makes a table in which the functions of Process and ProcessGroups find values by key.
//   - [SortBy] sorts all records.
//   - [TopN] returns the first n records in a given order.
//   - [Union] merges datasets of the same type.
//   - [Call] calls a service for each record, with retries and rate limits.
//
// This job computes the revenue of each country. The types order, customer, sale and report are plain structs:
//
//	job := engine.NewJob("revenue")
//	orders := csvio.Read[order](job, "orders/*.csv")
//	customers := csvio.Read[customer](job, "customers.csv")
//	sales := engine.JoinOn(orders, customers,
//		func(o *order, c *customer) engine.Match { return engine.Equal(&o.Customer, &c.ID) },
//		func(o order, c customer) sale { return sale{c.Country, o.Total} })
//	reports := engine.Summarize(sales, func(s *sale, r *report) agg.Columns {
//		return agg.Columns{agg.Key(&r.Country, &s.Country), agg.Sum(&r.Revenue, &s.Total)}
//	})
//	csvio.Write(reports, "revenue")
//
// The two functions that take pointers only name fields, and are called once. Operators process no data when you call them: they build a
// graph, which runs in your process (package [fletch/local]) or on a cluster. docs/reference/operators.md lists all operators.
//
// # Records
//
// A Dataset[T] holds records of type T: bool, numbers, Decimal, Date, string, []byte, time.Time, time.Duration, any, types that encode
// themselves, and arrays, slices, maps, pointers, structs, Optional and KV of these. RegisterCodec adds other types: see
// docs/reference/records.md. The tag `fletch:"name"` names a field's column, and `fletch:"-"` leaves the field out.
// Package batch says how each becomes an Arrow column. A time.Time keeps its zone through all operators, and
// compares by instant as a key. Files and Arrow batches have times in UTC.
//
// # Functions
//
// Functions given to operators run concurrently, so what they share must be safe for that. A task makes one call at a
// time, except that it runs a slow function of Map or MapValues on idle cores too, as if the job had more tasks. It
// does not if a Repartition or a PartitionBy is anywhere upstream. As with several tasks, a function must not return
// memory that a concurrent call may use, such as a buffer that is back in its pool.
//
// A function may be called for several records before the next function gets the first result, and again for the same record.
// It need not return the same each time: the output is that of one execution. It may change its arguments, and use the memory of a
// record again once it has emitted or returned it. See docs/reference/execution.md#your-functions. A panic fails the job, and the
// error names the operator and the record. Use Process for work that can fail.
//
// # Order
//
// With deterministic functions, the same input gives the same bytes, whatever the number of cores and the memory. There are five exceptions: the last
// digits of sums and statistics of floats, those of your own float arithmetic on another architecture, the order of a join's records, the
// order of a Union of a Pipe's output with its input, and whether a bad row fails the job if a join or a TopN drops it. See
// docs/reference/execution.md#determinism.
//
// Keys leave a keyed operator in increasing order within each partition. The keys may come in another order in two cases: with the option
// Unordered, or if the order can't affect the operators downstream, such as a Map and then a Count. SortBy orders all records, partition
// after partition. Records that SortBy considers equal stay in the order of the input. NaN comes last among floats and equals itself; -0
// equals 0.
//
// # Memory
//
// Records stream. Operators that have to keep records spill what does not fit in memory: groups, accumulators, sorted records and the
// inputs of a join may all be larger than memory. A single record, a single accumulator, a Lookup and the small dataset of Broadcast have to fit.
// The engine does not count what functions keep. A string in a record is a view of its whole batch, so a function that keeps a few strings of
// many batches, outside of its results and accumulators, should copy them with strings.Clone.
//
// A function should also clone a small part of a large value before it returns or keeps that part, if the function has
// allocated the value, or if the previous one has returned it behind a pointer, or in a map or a slice.
//
// # Mistakes
//
// A misused operator still returns a dataset. Job.Err reports the mistake with the file and line of the call.
package engine
