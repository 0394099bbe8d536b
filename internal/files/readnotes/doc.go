// Package readnotes carries observations about an input file from the code that reads its bytes to the task or the
// command that uses its records. They travel in a context, so the formats in between need not know them.
//
// A doubt, such as that the file is a Git LFS pointer, is not an error, because the job may still be right. It becomes
// a warning if the work succeeds, and helps to explain a failure. Notes holds facts whose meaning depends on the job,
// and CountBytes measures progress.
package readnotes
