// Package connectortest checks that a source or a sink keeps the rules of package connector. TestSource and TestSink call its functions as
// the engine does when attempts are duplicated, processes crash, and workers are cut off. Then they run it in a real job. A source with
// a position, and a sink with state or leases, must also keep the rules of those.
//
// Each rule is a subtest, from the simplest to the hardest. The first broken rule ends the test, with a message that says how it is usually
// fixed. A call that takes a minute counts as hanging. Records are equal if the engine encodes them equally, and their order is ignored.
//
// The test can't see a missing fsync, and it finds a race only if the race occurs, so run it with -race and -count as well.
// docs/guide/connectors.md has an example.
package connectortest
