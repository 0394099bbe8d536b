//go:build !purego

package engine

import (
	"iter"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/aggregate"
)

// Generic code is compiled in the job's package. There the compiler can inline only the functions whose bodies it finds in the packages that
// the job imports, and a package passes on the bodies of other packages only if it has inlined them itself. So this package uses each
// generic loop and each operation on decimals once. Without that, a job makes several calls for each record that should take a few
// instructions.
var _ = func(a, b Decimal[Places2]) {
	exec.Mapping(func(Decimal[Places2]) Decimal[Places4] {
		return MulExact[Decimal[Places4]](a.Add(b).Sub(b).Neg().Times(2), DecimalOf[Decimal[Places2]](1).Mul(b).Div(b))
	})
	exec.Selecting(func(Decimal[Places2]) bool {
		return a.Less(b) || a.Cmp(b) < a.Sign() || RoundDecimal[Decimal[Places4]](a).Float64() > 0
	})
	aggregate.Reducing(Decimal[Places2].Add)
	exec.Sequences(func(string) iter.Seq[string] { return nil })
}
