// Package plan has the types with which a format of your own tells the engine what it reads and writes. They are the
// fields and arguments of engine.Source and engine.Sink. See docs/reference/formats.md#a-format-of-your-own.
//
// They are aliases, and `go doc fletch/internal/base/plan Input` shows all fields of one. Those that the comments below
// name are the API. The engine keeps its own state in the others.
package plan

import "fletch/internal/base/plan"

type (
	// Input describes what a source reads. For files, set Patterns and Cut, and Multiline if records may span lines.
	// For a source without files, set the number of Items and the estimated ItemBytes of one.
	Input = plan.Input
	// Cut is how a file may be split among tasks.
	Cut = plan.Cut
	// Split is what one task reads of an Input: Files, or Count items that begin with the item First.
	Split = plan.Split
	// FileRange is Length bytes at an Offset of the file Path, which has Size bytes. storage.OpenRange opens it.
	FileRange = plan.FileRange
	// Location is where a sink publishes its parts. Set the directory Path and the files' Suffix. sink.Apply adds
	// what the options say, such as the columns By.
	Location = plan.Location
)

// The ways to divide files.
const (
	CutText   = plan.CutText   // between lines, unless the file is compressed
	CutBlocks = plan.CutBlocks // at any byte. A block belongs to the range that contains its midpoint
	CutNever  = plan.CutNever  // one task reads the whole file
)
