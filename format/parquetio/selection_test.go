package parquetio

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/internal/cast"
	"fletch/format/internal/exact"
	"fletch/format/internal/flat"
	"fletch/format/internal/input/inputtest"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/keyset"
	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

// cell is a value as plain Go compares it.
type cell struct {
	value  any      // for Where; nil is null
	number *big.Rat // of a number, a time or a bool; nil for NaN
	text   string
}

func cellOf(v reflect.Value) cell {
	if v.Kind() == reflect.Struct && v.FieldByName("Valid").IsValid() {
		if !v.FieldByName("Valid").Bool() {
			return cell{}
		}
		v = v.FieldByName("Value")
	}
	c := cell{value: v.Interface()}
	text := fmt.Sprint(c.value)
	switch v := c.value.(type) {
	case string:
		return cell{value: v, text: v}
	case engine.Date:
		text = fmt.Sprint(v.Time().Unix())
	case time.Time:
		text = fmt.Sprint(v.UnixMicro(), "e-6")
	case bool:
		text = strconv.Itoa(one(v))
	}
	c.number, _ = new(big.Rat).SetString(text)
	return c
}

func (c cell) isNaN() bool {
	_, text := c.value.(string)
	return c.value != nil && !text && c.number == nil
}

// is compares cells.
func (c cell) is(comparison string, o cell) bool {
	if c.value == nil || o.value == nil || c.isNaN() || o.isNaN() {
		return c.value != nil && o.value != nil && comparison == "!="
	}
	order := strings.Compare(c.text, o.text)
	if c.number != nil {
		order = c.number.Cmp(o.number)
	}
	return slices.Contains(map[string][]int{"=": {0}, "!=": {-1, 1}, "<": {-1}, "<=": {-1, 0}, ">": {1}, ">=": {0, 1}}[comparison], order)
}

// oracle draws conditions on the records of a file, and knows which rows match them.
type oracle struct {
	*rand.Rand
	cells map[string][]cell // by column and row
	kinds [][]string        // columns that can be compared with each other
	rows  int
}

// drawn is a condition.
type drawn struct {
	option  Option
	matches func(row int) bool
	text    string
}

func oneOf[E any](random *rand.Rand, of ...E) E { return of[random.IntN(len(of))] }

func (o *oracle) condition(depth int) drawn {
	if depth == 0 || o.IntN(3) > 0 {
		return o.comparison(oneOf(o.Rand, o.kinds...))
	}
	var parts []drawn
	var options []Option
	text := ""
	for range 1 + o.IntN(3) {
		d := o.condition(depth - 1)
		parts, options, text = append(parts, d), append(options, d.option), text+d.text+"; "
	}
	if o.IntN(3) > 0 {
		return drawn{AnyOf(options...), func(row int) bool { return slices.ContainsFunc(parts, func(d drawn) bool { return d.matches(row) }) }, "any(" + text + ")"}
	}
	return drawn{AllOf(options...), func(row int) bool { return !slices.ContainsFunc(parts, func(d drawn) bool { return !d.matches(row) }) }, "all(" + text + ")"}
}

func (o *oracle) comparison(kind []string) drawn {
	column := oneOf(o.Rand, kind...)
	is, cells := oneOf(o.Rand, "=", "!=", "<", "<=", ">", ">=", "between", "prefix"), o.cells[column]
	if other := oneOf(o.Rand, kind...); len(is) <= 2 && o.IntN(4) == 0 {
		return drawn{Where(column, is, Column(other)), func(row int) bool { return cells[row].is(is, o.cells[other][row]) }, column + is + other}
	}
	n := map[string]int{"=": 1 + o.IntN(5), "!=": 1 + o.IntN(3), "prefix": 1 + o.IntN(2), "between": 2}[is]
	var with []cell
	var values []any
	for len(with) < max(n, 1) {
		c := o.cells[oneOf(o.Rand, column, oneOf(o.Rand, kind...))][o.IntN(o.rows)]
		if _, text := c.value.(string); is == "prefix" && text {
			c.text = c.text[:o.IntN(min(len(c.text), 8)+1)]
			c.value = c.text
		} else if is == "prefix" {
			return o.comparison(kind)
		}
		if _, double := cells[0].value.(float64); c.isNaN() || c.value == nil && is != "=" && is != "!=" || double && c.number != nil && c.number.Num().BitLen() > 50 {
			return o.comparison(kind)
		}
		with, values = append(with, c), append(values, c.value)
	}
	return drawn{Where(column, is, values...), func(row int) bool {
		c := cells[row]
		switch is {
		case "between":
			return c.is(">=", with[0]) && c.is("<=", with[1])
		case "prefix":
			return c.value != nil && slices.ContainsFunc(with, func(w cell) bool { return strings.HasPrefix(c.text, w.text) })
		case "=":
			return slices.ContainsFunc(with, func(w cell) bool { return c.is(is, w) || c.value == nil && w.value == nil })
		case "!=":
			return c.value != nil && !slices.ContainsFunc(with, func(w cell) bool { return c.is("=", w) })
		}
		return c.is(is, with[0])
	}, fmt.Sprintf("%s %s %.40v", column, is, values)}
}

func onlyKeys(column int, keys *keyset.Set) exec.Pushdown {
	return exec.Pushdown{Restrictions: []exec.Restriction{{Column: column, Keys: keys}}}
}

// checkSelection reads a file of records with random conditions, restrictions of the first field, and memory.
func checkSelection[T any](t *testing.T, random *rand.Rand, in plan.FileRange, all []T, trials int, kinds ...[]string) {
	o := &oracle{Rand: random, cells: map[string][]cell{}, kinds: kinds, rows: len(all)}
	for _, column := range slices.Concat(kinds...) {
		for _, record := range all {
			o.cells[column] = append(o.cells[column], cellOf(reflect.ValueOf(record).FieldByName(column)))
		}
	}
	for range trials {
		var conditions []drawn
		var options []Option
		for range random.IntN(4) {
			d := o.condition(2)
			conditions, options = append(conditions, d), append(options, d.option)
		}
		share, suspend := oneOf[int64](random, 1<<30, 1<<30, 1<<17, 1<<13), random.IntN(4) == 0
		account := newMemoryAccount(inputtest.Ample(), func() int64 { return share })
		set := newOptions(options)
		if set.err != nil {
			t.Fatal(set.err)
		}
		r := newReader(&taskEnv{ctx: t.Context(), start: atOnce, memory: account, warn: func(string) {}}, schemaFor[T](t), set, plan.Split{Files: []plan.FileRange{in}})
		r.dictionaries = true
		needed := func(int) bool { return true }
		if keys, key := keyset.New(8), o.cells[kinds[0][0]]; random.IntN(3) == 0 {
			added := map[any]bool{}
			for range oneOf(random, 0, 2, 20, 1000) {
				if c := key[random.IntN(len(all))]; c.value != nil {
					keys.Add(c.number.Num().Int64())
					added[c.value] = true
				}
			}
			r.Restrict(onlyKeys(0, keys))
			needed = func(row int) bool { return added[key[row].value] }
		}
		got := readRows(t, r, all, suspend)
		for row := range all {
			_, has := slices.BinarySearch(got, row)
			if matches := !slices.ContainsFunc(conditions, func(d drawn) bool { return !d.matches(row) }); has != matches && (has || needed(row)) {
				t.Fatalf("%s with %d bytes: row %d is read: %t\n%.100v\n%v", in.Path, share, row, has, all[row], conditions)
			}
		}
		if account.used != 0 {
			t.Fatalf("%d bytes are still counted", account.used)
		}
	}
}

// readRows returns the numbers of the rows that a reader returns, and checks their records.
func readRows[T any](t *testing.T, r *reader, all []T, suspend bool) (rows []int) {
	var records []T // their strings must outlive the batches
	rec, err := r.Next()
	for ; err == nil; rec, err = r.Next() {
		records = append(records, decode[T](t, rec)...)
		for i := range int(rec.NumRows()) {
			_, row := r.Place(i)
			if len(rows) > 0 && int(row) <= rows[len(rows)-1] {
				t.Fatalf("row %d comes after %d", row, rows[len(rows)-1])
			}
			rows = append(rows, int(row))
		}
		rec.Release()
		for more := suspend; more; {
			more = r.suspendColumn()
		}
	}
	if closed := r.Close(); !errors.Is(err, io.EOF) || closed != nil {
		t.Fatal(err, closed)
	}
	for i, row := range rows {
		if !reflect.DeepEqual(records[i], all[row]) && fmt.Sprint(records[i]) != fmt.Sprint(all[row]) { // NaN differs from itself
			t.Fatalf("row %d is\n%.100v, want\n%.100v", row, records[i], all[row])
		}
	}
	return rows
}

type places18 struct{}

func (places18) Places() int { return 18 }

type mixed struct {
	Key      engine.Optional[int64]
	Sorted   int32
	Unsigned uint64
	Ratio    float64
	Price    engine.Optional[cents]
	Fine     engine.Decimal[places18]
	Day      engine.Date
	Due      engine.Optional[engine.Date]
	At       time.Time
	List     []engine.Optional[string]
	Word     string
	Note     engine.Optional[string]
	Long     string
	Flag     engine.Optional[bool]
}

func sometimes[V any](random *rand.Rand, v V) engine.Optional[V] {
	if random.IntN(4) == 0 {
		return engine.Optional[V]{}
	}
	return engine.Some(v)
}

func mixedRecord(random *rand.Rand, row int) mixed {
	small := func() int64 { return random.Int64N(30) - 10 }
	word := func() string {
		return oneOf(random, "", "a", "ab", "ab\x00", "a\xff", "a\xff\xff", "b", "\xff", "a longer word than sixteen bytes")
	}
	m := mixed{
		Key: sometimes(random, oneOf(random, small(), small(), int64(row), math.MinInt64, math.MaxInt64)), Sorted: int32(row/16 - 10),
		Unsigned: oneOf(random, uint64(small()+10), uint64(small()), math.MaxInt64), Ratio: oneOf(random, float64(small())/4, float64(small()), math.NaN()),
		Price: sometimes(random, engine.DecimalOf[cents](small()).Div(engine.DecimalOf[cents](4))),
		Fine:  engine.DecimalOf[engine.Decimal[places18]](small()),
		Day:   engine.Date(row/30 - 12), Due: sometimes(random, engine.Date(small())), At: time.Unix(small()*cast.DaySeconds, 1000*random.Int64N(2)).UTC(),
		Word: word(), Note: sometimes(random, word()+strconv.Itoa(row/50)), Long: strings.Repeat(word(), oneOf(random, 1, 1, 1, 1, 100)),
		Flag: sometimes(random, small() > 0),
	}
	for range random.IntN(3) {
		m.List = append(m.List, sometimes(random, word()))
	}
	return m
}

// TestSelection has pages that end in different rows in each column, and dictionaries that are given up at any page.
func TestSelection(t *testing.T) {
	random := seed.Rand(t)
	codec, err := batch.CodecOf[mixed]()
	if err != nil {
		t.Fatal(err)
	}
	for range 4 {
		var out buffer
		var all []mixed
		w, err := newWriter(codec.Schema(), 1000, &out)
		if err != nil {
			t.Fatal(err)
		}
		b := codec.NewBuilder(memory.DefaultAllocator)
		for range 20 {
			before := len(all)
			for range 1 + random.IntN(80) {
				all = append(all, mixedRecord(random, len(all)))
			}
			err = errors.Join(err, b.Append(all[before:]), w.Write(b.Record()))
			for _, c := range w.shred.columns {
				if zeros := flat.NewValues(c.values.Width); c.dict != nil && c.dict.values.Len() == 0 { // or a small page would not use it
					zeros.Zeros(2)
					c.dict.number(zeros)
				}
				if random.IntN(20) == 0 {
					c.closeDictionary()
				}
				if random.IntN(3) == 0 {
					c.endPage(w.rows)
				}
			}
			if random.IntN(10) == 0 {
				err = errors.Join(err, w.endGroup())
			}
		}
		if err := errors.Join(err, w.Close()); err != nil {
			t.Fatal(err)
		}
		checkSelection(t, random, storagetest.Put("mixed", out), all, 60,
			[]string{"Key", "Sorted", "Unsigned", "Ratio", "Price", "Fine"}, []string{"Day", "Due", "At"}, []string{"Word", "Note", "Long"}, []string{"Flag"})
	}
}

// TestSelectionOfOtherWriters has all encodings and versions of pages.
func TestSelectionOfOtherWriters(t *testing.T) {
	type row struct {
		Small engine.Optional[int32]
		Flag  engine.Optional[bool]
		Large int64
		Ratio engine.Optional[float64]
		Name  string
		Note  engine.Optional[string]
		Day   engine.Date
		At    engine.Optional[time.Time]
		Price engine.Optional[cents]
		Lists [][]int64
	}
	random := seed.Rand(t)
	for _, in := range testdata(t, "common") {
		records, _, err := readSplit(t, inputtest.Ample(), schemaFor[row](t), plan.Split{Files: []plan.FileRange{in}})
		if err != nil {
			t.Fatal(err)
		}
		var all []row
		for _, rec := range records {
			all = append(all, decode[row](t, rec)...)
		}
		checkSelection(t, random, in, all, 40, []string{"Small", "Large", "Ratio", "Price"}, []string{"Day", "At"}, []string{"Name", "Note"}, []string{"Flag"})
	}
}

// TestRestrict leaves out rows and row groups, but not a null that has to be reported. It stops looking at rows if it keeps nearly all.
func TestRestrict(t *testing.T) {
	groups := make([][][]keyed[engine.Optional[int64]], 4)
	for g := range groups {
		page := make([]keyed[engine.Optional[int64]], 2*batchRows)
		for i := range page {
			row := int64(g*len(page) + i)
			page[i] = keyed[engine.Optional[int64]]{row, engine.Optional[int64]{Value: row, Valid: row != 7}}
		}
		groups[g] = append(groups[g], page)
	}
	_, content := fileOf(t, groups, nil)
	read := func(name string, schema *arrow.Schema, keys ...int64) (rows, quarantined []int64, bytes int64) {
		set := keyset.New(20)
		for _, key := range keys {
			set.Add(key)
		}
		r := newReader(&taskEnv{
			ctx: t.Context(), start: atOnce, memory: accountOf(inputtest.Ample()),
			reject: func(_ string, row int64, _ []byte, _ error) (bool, error) {
				quarantined = append(quarantined, row)
				return true, nil
			},
		}, schema, newOptions([]Option{Where("Row", ">", 2)}), plan.Split{Files: []plan.FileRange{storagetest.Put(name, content)}})
		r.Restrict(onlyKeys(1, set))
		rec, err := r.Next()
		for ; err == nil; rec, err = r.Next() {
			rows = append(rows, rec.Column(0).(*array.Int64).Int64Values()...)
		}
		if closed := r.Close(); !errors.Is(err, io.EOF) || closed != nil {
			t.Fatal(err, closed)
		}
		return rows, quarantined, r.BytesRead()
	}
	optional := schemaFor[keyed[engine.Optional[int64]]](t)
	if rows, _, bytes := read("few", optional, 1, 5, 900); !slices.Equal(rows, []int64{5, 900}) || bytes > tailBytes+int64(len(content))/3 {
		t.Errorf("the rows %v from %d of %d bytes", rows, bytes, len(content))
	}
	if rows, quarantined, _ := read("null", schemaFor[keyed[int64]](t), 5, 900); !slices.Equal(rows, []int64{5, 900}) || !slices.Equal(quarantined, []int64{7}) {
		t.Errorf("the rows %v, and %v are quarantined", rows, quarantined)
	}
	keys := []int64{8 * batchRows}
	for key := range int64(batchRows) {
		keys = append(keys, key)
	}
	if rows, _, _ := read("most", optional, keys...); len(rows) < 2*batchRows {
		t.Errorf("%d rows", len(rows))
	}
}

// TestDictionaryArrays has strings of a small dictionary beside a column of directories, with and without a row that is quarantined.
func TestDictionaryArrays(t *testing.T) {
	type stored struct{ Word engine.Optional[string] }
	type row struct {
		Word string
		Day  int
	}
	var pages [][]stored
	var all []row
	for _, null := range []int{-1, 500} {
		page := make([]stored, 1000)
		for i := range page {
			page[i].Word = engine.Optional[string]{Value: strings.Repeat("x", i%3), Valid: i != null}
			all = append(all, row{page[i].Word.Value, 5})
		}
		pages = append(pages, page)
	}
	_, content := fileOf(t, [][][]stored{pages[:1], pages[1:]}, nil)
	open := func() *reader {
		return newReader(&taskEnv{
			ctx: t.Context(), start: atOnce, memory: accountOf(inputtest.Ample()), dictionaries: true,
			reject: func(string, int64, []byte, error) (bool, error) { return true, nil },
		}, schemaFor[row](t), newOptions(nil), plan.Split{Files: []plan.FileRange{storagetest.Put("coded/Day=5/part", content)}})
	}
	if rows := readRows(t, open(), all, false); len(rows) != len(all)-1 || slices.Contains(rows, 1500) {
		t.Errorf("%d rows", len(rows))
	}
	r := open()
	r.Restrict(onlyKeys(1, keyset.New(6))) // has no effect on a column of directories
	rec, err := r.Next()
	if err = errors.Join(err, r.Close()); err != nil || rec.Column(0).DataType() != codedStrings {
		t.Fatal(rec, err)
	}
	if got := decode[row](t, rec.NewSlice(4, 9)); !slices.Equal(got, all[4:9]) {
		t.Error(got)
	}
}

// TestStoredDecimals compares the shortcuts for decimals of each length with big numbers.
func TestStoredDecimals(t *testing.T) {
	random := seed.Rand(t)
	for length := range int32(20) {
		n := &parquet.Node{Type: parquet.FixedLenByteArray, Length: length, Logical: parquet.Logical{Kind: parquet.Decimal, Precision: 38, Scale: length % 3}}
		if length == 0 {
			n.Type = parquet.ByteArray
		}
		stored := flat.NewValues(n.Width())
		for range 200 {
			number := slices.Repeat([]byte{oneOf[byte](random, 0, 0xff)}, cmp.Or(int(length), random.IntN(20)))
			for i := range min(random.IntN(len(number)+1), 15) {
				number[len(number)-1-i] = oneOf(random, 0, 0x7f, 0x80, 0xff, byte(random.Uint32()))
			}
			if stored.Fixed = append(stored.Fixed, number...); length == 0 {
				stored.Append(number)
			}
		}
		convert := func(as arrow.DataType) (*flat.Values, map[int]bool) {
			c, _ := conversionOf(n, as, false)
			bad := map[int]bool{}
			return convertValues(c, stored, func(i int, _ string) { bad[i] = true }), bad
		}
		o := orderingOf(n, arrow.NULL, false)
		keys, texts := convertValues(o.keys, stored, nil), convertValues(o.asStrings().keys, stored, nil)
		decimals, noDecimal := convert(&arrow.Decimal128Type{Precision: 38, Scale: 2})
		floats, noFloat := convert(arrow.PrimitiveTypes.Float64)
		for i := range stored.Len() {
			v, other := cast.BigInt(stored.At(i)), random.IntN(stored.Len())
			decimal, isDecimal := exact.Rescale(v, n.Logical.Scale, 2)
			float, isFloat := exact.FromDecimal[float64](v, n.Logical.Scale)
			switch key := keyAt(keys, i); {
			case v.IsInt64() && key != v.Int64(), !v.IsInt64() && key != map[int]int64{-1: math.MinInt64, 1: math.MaxInt64}[v.Sign()],
				textAt(texts, i) != orderedText(v), strings.Compare(textAt(texts, i), textAt(texts, other)) != v.Cmp(cast.BigInt(stored.At(other))),
				noDecimal[i] == isDecimal, isDecimal && zerocopy.Slice[decimal128.Num](decimals.Fixed)[i] != decimal,
				noFloat[i] == isFloat, isFloat && zerocopy.Slice[float64](floats.Fixed)[i] != float:
				t.Fatalf("%x of %v", stored.At(i), n)
			}
		}
	}
}

// TestLargeDictionary begins to read far behind the dictionary, in a page that needs it and in one that does not.
func TestLargeDictionary(t *testing.T) {
	const entries, pageRows = 4500, 20_000
	var all []keyed[string]
	for row := range 3 * pageRows {
		all = append(all, keyed[string]{int64(row), fmt.Sprintf("%210d", row/2%entries+row/(2*pageRows)*row)})
	}
	_, content := fileOf(t, [][][]keyed[string]{slices.Collect(slices.Chunk(all, 4000))}, nil)
	for _, wanted := range []int{2*entries + 1, pageRows + 1, 3*pageRows - 1} {
		r := newReader(&taskEnv{ctx: t.Context(), start: atOnce, memory: accountOf(inputtest.Ample())}, schemaFor[keyed[string]](t),
			newOptions([]Option{Where("Row", "=", wanted)}), plan.Split{Files: []plan.FileRange{storagetest.Put("large", content)}})
		if rows := readRows(t, r, all, false); !slices.Equal(rows, []int{wanted}) {
			t.Error(rows)
		}
	}
}

// TestBatchOfLargeValuesEndsWithItsPage has pages that would fit into one batch, if that grew for each of them.
func TestBatchOfLargeValuesEndsWithItsPage(t *testing.T) {
	const pages, pageRows = 4, 2
	random := rand.NewChaCha8([32]byte{})
	all := make([]keyed[[]byte], pages*pageRows)
	for row := range all {
		all[row] = keyed[[]byte]{int64(row), make([]byte, 100_000)}
		random.Read(all[row].V)
	}
	_, content := fileOf(t, [][][]keyed[[]byte]{slices.Collect(slices.Chunk(all, pageRows))}, nil)
	split := plan.Split{Files: []plan.FileRange{storagetest.Put("values", content)}}
	batches, _, err := readSplit(t, inputtest.Ample(), schemaFor[keyed[[]byte]](t), split)
	if err != nil || len(batches) != pages {
		t.Fatalf("%d batches: %v", len(batches), err)
	}
	for row, want := range all {
		if got := batches[row/pageRows].Column(1).(*array.Binary).Value(row % pageRows); !slices.Equal(got, want.V) {
			t.Errorf("row %d has other bytes", row)
		}
	}
}

// TestQuarantineOfSelectedRows has a dictionary entry that does not fit its field. Only the rows that match are to blame for it.
func TestQuarantineOfSelectedRows(t *testing.T) {
	stored, all := make([]keyed[int64], 100), make([]keyed[int8], 100)
	for row := range int64(len(all)) {
		stored[row], all[row] = keyed[int64]{row, row % 3 * 100}, keyed[int8]{row, int8(row % 3 * 100)}
	}
	_, content := fileOf(t, [][][]keyed[int64]{{stored}}, nil)
	var quarantined []int64
	r := newReader(&taskEnv{
		ctx: t.Context(), start: atOnce, memory: accountOf(inputtest.Ample()),
		reject: func(_ string, row int64, _ []byte, _ error) (bool, error) {
			quarantined = append(quarantined, row)
			return true, nil
		},
	}, schemaFor[keyed[int8]](t), newOptions([]Option{Where("Row", "=", 4, 5, 9, 50, 51, 52, 98, 99)}), plan.Split{Files: []plan.FileRange{storagetest.Put("unfit", content)}})
	if rows := readRows(t, r, all, false); !slices.Equal(rows, []int{4, 9, 51, 52, 99}) || !slices.Equal(quarantined, []int64{5, 50, 98}) {
		t.Errorf("the rows %v, and %v are quarantined", rows, quarantined)
	}
}
