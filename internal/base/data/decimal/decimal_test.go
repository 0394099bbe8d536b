package decimal

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"pgregory.net/rapid"

	"fletch/internal/base/data/purego"
	_ "fletch/test/seed" // seeds rapid
)

type places18 struct{}

func (places18) Places() int { return 18 }

type places19 struct{}

func (places19) Places() int { return 19 }

type places38 struct{}

func (places38) Places() int { return 38 }

// most is the greatest number of units.
var most = new(big.Int).Sub(limit.BigInt(), big.NewInt(1))

// unitsOf draws units of all sizes.
func unitsOf(t *rapid.T, label string) *big.Int {
	digits := rapid.StringMatching(`[0-9]{1,38}`).Draw(t, label)
	v, _ := new(big.Int).SetString(digits, 10)
	if rapid.Bool().Draw(t, label+" negative") {
		v.Neg(v)
	}
	return v
}

// rounded returns a / b with a half rounded away from zero.
func rounded(a, b *big.Int) *big.Int {
	half := new(big.Rat).SetFrac64(int64(a.Sign()*b.Sign()), 2)
	if half.Sign() == 0 {
		return new(big.Int)
	}
	r := half.Add(half, new(big.Rat).SetFrac(a, b))
	return new(big.Int).Quo(r.Num(), r.Denom())
}

// try calls f and reports whether it panics because the result has too many digits.
func try[P Places](t rapid.TB, f func() Decimal[P]) (d Decimal[P], overflows bool) {
	defer func() {
		if v := recover(); v != nil {
			if text, ok := v.(string); !ok || !strings.Contains(text, "38 digits") {
				t.Fatalf("panic %v", v)
			}
			overflows = true
		}
	}()
	return f(), false
}

// The arithmetic is that of math/big, or a panic where the result has too many digits.
func TestArithmetic(t *testing.T) {
	t.Run("2 and 6", func(t *testing.T) { rapid.Check(t, arithmetic[Places2, Places6]) })
	t.Run("19 and 0", func(t *testing.T) { rapid.Check(t, arithmetic[places19, Places0]) })
	t.Run("38 and 3", func(t *testing.T) { rapid.Check(t, arithmetic[places38, Places3]) })
	t.Run("4 and 38", func(t *testing.T) { rapid.Check(t, arithmetic[Places4, places38]) })
}

func arithmetic[P, Q Places](t *rapid.T) {
	compute[P, Q](t, unitsOf(t, "a"), unitsOf(t, "b"), unitsOf(t, "c"), rapid.Int64().Draw(t, "n"))
}

// Each fast path ends at a power of two, and rounding turns at a half.
func TestArithmeticAtBorders(t *testing.T) {
	var borders []*big.Int
	add := func(v *big.Int) { borders = append(borders, v, new(big.Int).Neg(v)) }
	for _, v := range []*big.Int{most, big.NewInt(49), big.NewInt(50), big.NewInt(5e17)} {
		add(v)
	}
	for _, bit := range []uint{0, 31, 53, 62, 63, 64, 126} {
		for step := range int64(3) {
			v := new(big.Int).Lsh(big.NewInt(1), bit)
			add(v.Add(v, big.NewInt(step-1)))
		}
	}
	for _, a := range borders {
		for _, b := range borders {
			compute[Places2, Places2](t, a, b, b, b.Int64())
			compute[Places8, Places0](t, a, b, b, b.Int64())
			compute[places18, places19](t, a, b, b, b.Int64())
			compute[places19, places18](t, a, b, b, b.Int64())
		}
	}
}

func compute[P, Q Places](t rapid.TB, a, b, c *big.Int, n int64) {
	d, e, f := Decimal[P]{units: decimal128.FromBigInt(a)}, Decimal[P]{units: decimal128.FromBigInt(b)}, Decimal[Q]{units: decimal128.FromBigInt(c)}
	p, q := power((*new(P)).Places()).BigInt(), power((*new(Q)).Places()).BigInt()
	check := func(what string, want *big.Int, f func() Decimal[P]) {
		t.Helper()
		got, overflows := try(t, f)
		if overflows != (new(big.Int).Abs(want).Cmp(most) > 0) {
			t.Fatalf("%s: overflows %v, want %v", what, overflows, want)
		}
		if !overflows && got.units.BigInt().Cmp(want) != 0 {
			t.Fatalf("%s: got %v, want %v", what, got.units.BigInt(), want)
		}
	}
	check("Add", new(big.Int).Add(a, b), func() Decimal[P] { return d.Add(e) })
	check("Sub", new(big.Int).Sub(a, b), func() Decimal[P] { return d.Sub(e) })
	check("Neg", new(big.Int).Neg(a), d.Neg)
	check("Times", new(big.Int).Mul(a, big.NewInt(n)), func() Decimal[P] { return d.Times(n) })
	check("Of", new(big.Int).Mul(p, big.NewInt(n)), func() Decimal[P] { return Of[P](n) })
	check("Mul", rounded(new(big.Int).Mul(a, c), q), func() Decimal[P] { return d.Mul(f) })
	check("Round", rounded(new(big.Int).Mul(c, p), q), func() Decimal[P] { return Round[P](f) })
	if exact, rest := new(big.Int).QuoRem(new(big.Int).Mul(a, c), q, new(big.Int)); rest.Sign() == 0 {
		check("MulExact", exact, func() Decimal[P] { return MulExact[P](d, f) })
	}
	if c.Sign() != 0 {
		check("Div", rounded(new(big.Int).Mul(a, q), c), func() Decimal[P] { return d.Div(f) })
	}
	if got := d.Cmp(e); got != a.Cmp(b) || (got == 0) != (d == e) {
		t.Fatalf("Cmp is %d, want %d", got, a.Cmp(b))
	}
	if d.Less(e) != (a.Cmp(b) < 0) || d.Sign() != a.Sign() {
		t.Fatalf("%v: Less than %v is %v, Sign is %d", d, e, d.Less(e), d.Sign())
	}
	want := new(big.Int).Add(a, b)
	if sum, ok := Add(d.units, e.units); ok != (want.CmpAbs(most) <= 0) || ok && sum.BigInt().Cmp(want) != 0 {
		t.Fatalf("the sum of units is %v, %v, want %v", sum.BigInt(), ok, want)
	}
	if want, _ := new(big.Rat).SetFrac(a, p).Float64(); d.Float64() != want || Float64(d.units, placesOf[P]()) != want {
		t.Fatalf("Float64 is %v, want %v", d.Float64(), want)
	}
}

// A product is exact or an error, with fewer places than its factors have together, as many, or more.
func TestProduct(t *testing.T) {
	ten := func(n int) *big.Int { return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil) }
	r := rand.New(rand.NewPCG(1, 2))
	factor := func() *big.Int { // with zeros at its end, so that many products fit into fewer places
		v := big.NewInt(int64(r.Uint64()) >> r.IntN(64))
		return v.Mul(v, ten(r.IntN(1+r.IntN(20))))
	}
	for range 30_000 {
		a, b, from, to := factor(), factor(), r.IntN(1+r.IntN(2*MaxDigits+1)), r.IntN(1+r.IntN(MaxDigits+1))
		want := new(big.Int).Mul(a, b)
		want, rest := want.QuoRem(want.Mul(want, ten(to)), ten(from), new(big.Int))
		got, err := product(decimal128.FromBigInt(a), decimal128.FromBigInt(b), from, to)
		if fits := rest.Sign() == 0 && want.CmpAbs(most) <= 0; fits != (err == nil) || fits && got.BigInt().Cmp(want) != 0 {
			t.Fatalf("%v * %v from %d to %d places: got %v, %v, want %v and a rest of %v", a, b, from, to, got.BigInt(), err, want, rest)
		}
	}
}

func TestNoAllocation(t *testing.T) {
	type price struct{ money }
	d, rate := money{units: decimal128.FromI64(math.MinInt64)}, Of[Places6](3)
	var f, allowed float64
	if purego.Enabled {
		allowed = 2 // without onStack, each Number that is passed by value
	}
	if n := testing.AllocsPerRun(10, func() {
		f = d.Add(d).Sub(d).Mul(rate).Float64() + d.Times(7).Float64() + d.Div(&rate).Float64() + Round[Places0](price{d}).Float64()
	}); n > allowed {
		t.Errorf("%v allocations for %v", n, f)
	}
}

func TestUnmarshalDoesNotAllocate(t *testing.T) {
	var d money
	text := []byte("-1234.50")
	if n := testing.AllocsPerRun(10, func() {
		if err := d.UnmarshalText(text); err != nil {
			t.Fatal(err)
		}
	}); n > 0 || d.String() != string(text) {
		t.Errorf("%v allocations for %v", n, d)
	}
}

func TestOverflowMessage(t *testing.T) {
	defer func() {
		if got, _ := recover().(string); got != strings.Repeat("9", 36)+".99 + 1.00 has more than the 38 digits of a decimal" {
			t.Errorf("the panic is %q", got)
		}
	}()
	money{units: decimal128.FromBigInt(most)}.Add(Of[Places2](1))
}

func TestMulExact(t *testing.T) {
	price, discount := Decimal[Places2]{units: decimal128.FromI64(-1999)}, Decimal[Places2]{units: decimal128.FromI64(5)}
	whole := Of[Places2](2)
	if n := testing.AllocsPerRun(10, func() {
		MulExact[Places4](price, discount)
		MulExact[Places8](price, discount)
		MulExact[Places2](price, whole)
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
	defer func() {
		const want = "-19.99 * 0.05 is not a decimal with 2 places, and would have to be rounded: give MulExact a type with 4 places"
		if got, _ := recover().(string); !strings.HasPrefix(got, want) {
			t.Errorf("the panic is %q, want %q", got, want)
		}
	}()
	MulExact[Places2](price, discount)
}

func TestMulExactWithTooManyPlaces(t *testing.T) {
	defer func() {
		if got, _ := recover().(string); !strings.Contains(got, "57 places together") || !strings.Contains(got, "round a factor first") {
			t.Errorf("the panic is %q", got)
		}
	}()
	MulExact[places38](Decimal[places19]{units: decimal128.FromI64(1)}, Decimal[places38]{units: decimal128.FromI64(1)})
}

// What is written is read again, as text and as JSON.
func TestText(t *testing.T) {
	t.Run("0", func(t *testing.T) { rapid.Check(t, text[Places0]) })
	t.Run("2", func(t *testing.T) { rapid.Check(t, text[Places2]) })
	t.Run("19", func(t *testing.T) { rapid.Check(t, text[places19]) })
	t.Run("38", func(t *testing.T) { rapid.Check(t, text[places38]) })
}

func text[P Places](t *rapid.T) {
	units := unitsOf(t, "units")
	d := Decimal[P]{units: decimal128.FromBigInt(units)}
	if want := new(big.Rat).SetFrac(units, power(placesOf[P]()).BigInt()).FloatString(placesOf[P]()); d.String() != want {
		t.Fatalf("got %s, want %s", d, want)
	}
	type record struct {
		D, Quoted Decimal[P]
		By        map[Decimal[P]]int
	}
	encoded, err := json.Marshal(record{D: d, Quoted: d, By: map[Decimal[P]]int{d: 1}})
	if err != nil {
		t.Fatal(err)
	}
	encoded = []byte(strings.Replace(string(encoded), `"Quoted":`+d.String(), `"Quoted":"`+d.String()+`"`, 1))
	var again record
	if err := json.Unmarshal(encoded, &again); err != nil || again.D != d || again.Quoted != d || again.By[d] != 1 {
		t.Fatalf("%s became %+v: %v", encoded, again, err)
	}
}

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"12.5": "12.50", "-3": "-3.00", "+.5": "0.50", "5.": "5.00", "1e3": "1000.00", "125E-1": "12.50", "1.2300": "1.23", "-0": "0.00",
		"999999999999999999": "999999999999999999.00", "9999999999999999999": "9999999999999999999.00", "-.05": "-0.05",
		"0e999999999999999999999": "0.00", "0.001e1": "0.01", "100e-2": "1.00", strings.Repeat("0", 50) + "7": "7.00",
		strings.Repeat("9", 36) + ".99": strings.Repeat("9", 36) + ".99",
	} {
		if got, err := ParseAs[Places2](text); err != nil || got.String() != want {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
	for text, want := range map[string]error{
		"": strconv.ErrSyntax, ".": strconv.ErrSyntax, "-": strconv.ErrSyntax, "--1": strconv.ErrSyntax, "1_0": strconv.ErrSyntax, "0x1": strconv.ErrSyntax,
		"1.2.3": strconv.ErrSyntax, "1.+2": strconv.ErrSyntax, "1e": strconv.ErrSyntax, "1e1.5": strconv.ErrSyntax, "e1": strconv.ErrSyntax, "NaN": strconv.ErrSyntax,
		"1x": strconv.ErrSyntax, "1,5": strconv.ErrSyntax,
		"1.234": ErrPlaces, "1e-3": ErrPlaces, "1e-99999999999999999999": ErrPlaces,
		"1e36": strconv.ErrRange, "1e99999999999999999999": strconv.ErrRange, strings.Repeat("9", 37): strconv.ErrRange, strings.Repeat("9", 99): strconv.ErrRange,
	} {
		if got, err := ParseAs[Places2](text); !errors.Is(err, want) || got != (Decimal[Places2]{}) {
			t.Errorf("%s: got %v, %v, want %v", text, got, err, want)
		}
	}
	_, err := ParseAs[Places2]("1.234")
	if want := `"1.234" is not a valid decimal with 2 places: it has more places`; err == nil || err.Error() != want {
		t.Errorf("error %v, want %s", err, want)
	}
}

// A number is parsed as math/big does, or refused.
func FuzzParse(f *testing.F) {
	for _, text := range []string{"12.50", "-1e3", ".5e-1", "99999999999999999999999999999999999999", "1.234", "x"} {
		f.Add(text, uint8(2))
	}
	f.Fuzz(func(t *testing.T, text string, places uint8) {
		to := int(places) % (MaxDigits + 1)
		units, err := Parse(text, to)
		if err != nil {
			return
		}
		if at := strings.IndexAny(text, "eE"); at >= 0 && len(text)-at > 5 {
			return // math/big would make all of its digits
		}
		want, ok := new(big.Rat).SetString(text)
		if got := new(big.Rat).SetFrac(units.BigInt(), power(to).BigInt()); !ok || got.Cmp(want) != 0 {
			t.Errorf("%q is %v, want %v", text, got, want)
		}
		if again, err := Parse(String(units, to), to); err != nil || again != units {
			t.Errorf("%q is %s, which becomes %v: %v", text, String(units, to), again, err)
		}
	})
}

type wrong struct{}

func (wrong) Places() int { return 39 }

func TestPlacesOf(t *testing.T) {
	type named Decimal[Places3]
	type pair struct{ A, B int }
	for _, other := range []reflect.Type{reflect.TypeFor[pair](), reflect.TypeFor[struct{ Decimal[Places2] }](), reflect.TypeFor[int]()} {
		if Is(other) {
			t.Errorf("%v is a decimal", other)
		}
	}
	for _, c := range []struct {
		t    reflect.Type
		want string
	}{
		{reflect.TypeFor[Decimal[Places2]](), "2 <nil>"},
		{reflect.TypeFor[named](), "3 <nil>"},
		{reflect.TypeFor[Decimal[wrong]](), "0 decimal.wrong has 39 places: a decimal has 0 to 38"},
		{reflect.TypeFor[Decimal[Places]](), "0 decimal.Places has no places: use a struct type such as Places2"},
	} {
		places, err := PlacesOf(c.t)
		if got := fmt.Sprint(places, " ", err); !Is(c.t) || got != c.want {
			t.Errorf("%v: %v, %s, want %s", c.t, Is(c.t), got, c.want)
		}
	}
}

func TestDivisionByZero(t *testing.T) {
	defer func() {
		if v := recover(); v != "1.00 is divided by zero" {
			t.Errorf("panic %v", v)
		}
	}()
	Of[Places2](1).Div(Of[Places4](0))
}
