package duck

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// Summary writes one row of CSV that depends on the rows of the Parquet files under dir, but not on the order of rows
// or columns, nor on their division into files.
//
// floats names the floating-point columns whose last digits may differ between engines. They are not hashed. Instead,
// the summary's column "floats" has their sum, with weights that tie each value to the rest of its row.
func Summary(ctx context.Context, dir string, floats []string, c Config) error {
	table := fmt.Sprintf("read_parquet(%s)", quote(filepath.Join(dir, "**", "*.parquet")))
	columns, err := columnsOf(ctx, table)
	if err != nil {
		return err
	}
	var exact []string
	weighted := []string{"0"}
	for _, column := range columns {
		name, kind := strings.ToLower(column.Name()), column.DatabaseTypeName()
		switch {
		case kind == "DOUBLE" && slices.Contains(floats, name):
			weighted = append(weighted, fmt.Sprintf("%q * (1 + hash(row_hash, %s) %% 1000)", name, quote(name)))
		case strings.HasPrefix(kind, "TIMESTAMP"): // engines differ in the unit, and in whether they mark it as UTC
			exact = append(exact, fmt.Sprintf("%s, epoch_us(%q)", quote(name), name))
		default:
			exact = append(exact, fmt.Sprintf("%s, %q", quote(name), name))
		}
	}
	slices.Sort(exact)
	query := fmt.Sprintf(`select count(*) as count, sum(row_hash) as checksum, fsum(%s) as floats
		from (select *, hash(%s) as row_hash from %s)`, strings.Join(weighted, " + "), strings.Join(exact, ", "), table)
	return CopyInOrder(ctx, query, c)
}

func columnsOf(ctx context.Context, table string) (_ []*sql.ColumnType, err error) {
	db, err := sql.Open("duckdb", "")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	rows, err := db.QueryContext(ctx, "from "+table+" limit 0")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, rows.Err(), rows.Close()) }()
	return rows.ColumnTypes()
}
