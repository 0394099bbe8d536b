package inspect

import (
	"regexp"
	"strconv"
	"strings"
)

// The readers advise the author of a job: they name Go options, types of fields and flags of fletch run. None of them can be given to the
// commands that look at data. This file rewrites such advice for those commands.

// rewrites replace advice by that which names a flag, or remove it if there is no such flag. They apply in order.
var rewrites = []struct {
	advice *regexp.Regexp
	with   string
}{
	{regexp.MustCompile(` \(--max-failed-records [^)]*\)`), ""},
	{regexp.MustCompile(`raise --max-line if the (\w+) is correct(?:, or)?`), "only a job can read a longer $1;"},
	{regexp.MustCompile(`(?m);$`), ""},
	{regexp.MustCompile(`, but only strings, bytes, slices and an Optional may be empty`), ""},
	{regexp.MustCompile(`make the column an Optional and `), ""},
	{regexp.MustCompile(`(give Read|read them with|with) the options? (csvio|jsonio)\.|give Read (csvio)\.`), "give $2$3."},
	{regexp.MustCompile(`csvio\.Delimiter\(('.+?')\)`), "--delimiter $1"},
	{regexp.MustCompile(`csvio\.Comment\(('.')\)`), "--comment $1"},
	{regexp.MustCompile(`csvio\.Escape\('\\\\'\)`), `--escape '\'`},
	{regexp.MustCompile(`name the decimal mark give csvio\.DecimalMark\('\.'\) or csvio\.DecimalMark\(','\)`), "give --decimal-mark"},
	{regexp.MustCompile(`csvio\.DecimalMark\(('.')\)`), "--decimal-mark $1"},
	{regexp.MustCompile(`csvio\.SkipLines\((\d+)\)`), "--skip-lines $1"},
	{regexp.MustCompile(`csvio\.NoHeader\(\)(, and give the records' type .*)?`), "--header no"},
	{regexp.MustCompile(`csvio\.NoQuotes\(\)`), "--quotes no"},
	{regexp.MustCompile(`csvio\.Null\("(.*?)"\)`), "--null '$1'"},
	{regexp.MustCompile(`csvio\.TimeLayout`), "--time-layout"},
	{regexp.MustCompile(`(?:the option )?source\.Encoding\("(.*?)"\)`), "--encoding $1"},
	{regexp.MustCompile(`the option source\.Encoding`), "--encoding"},
	{regexp.MustCompile(`jsonio\.RecordsAt`), "--records-at"},
	{regexp.MustCompile(`read it with (parquet|arrow)io\.Read`), "give --format $1"},
	{regexp.MustCompile(`read (its members|it as a whole) with fileio\.Read( and the option fileio\.Members\(\))?, (or )?`), ""},
	{regexp.MustCompile(`\. To read the files as they are, .*`), ""},
	{regexp.MustCompile(`as in iceberg\.Read\(.*?\)\)`), "as in sales.orders --catalog URL"},
	{regexp.MustCompile(`leave out AsOf`), "leave out --as-of"},
	{regexp.MustCompile(`Read the table with (\w+)\.Read of package .*`), "Name the whole table, with --format $1"},
}

var (
	recordsAt = regexp.MustCompile(`--records-at\((".*")\)`)
	// goAdvice finds the last clauses of a line, from the first one that still advises a change to a job's code.
	goAdvice = regexp.MustCompile(`[:;] [^:;"\n]*(\b(csv|json|parquet|arrow|text|file)io\.[A-Z]|\bengine\.[A-Z]|an Optional|(the|a|field's) tag |` +
		`make (the|its) field|read (it|the \w+) as an? |in the job).*`)
)

// withFlags returns a message of a reader with advice that the commands can follow.
func withFlags(message string) string {
	for _, r := range rewrites {
		message = r.advice.ReplaceAllString(message, r.with)
	}
	message = recordsAt.ReplaceAllStringFunc(message, func(call string) string {
		names := strings.ReplaceAll(recordsAt.FindStringSubmatch(call)[1], `", "`, ".")
		if plain, err := strconv.Unquote(names); err == nil {
			names = "'" + plain + "'"
		}
		return "--records-at " + names
	})
	return goAdvice.ReplaceAllString(message, "")
}

// advised is an error of a reader whose message has the advice of withFlags.
type advised struct{ error }

func (a advised) Error() string { return withFlags(a.error.Error()) }
func (a advised) Unwrap() error { return a.error }

// advise wraps an error, unless it is nil.
func advise(err error) error {
	if err == nil {
		return nil
	}
	return advised{err}
}
