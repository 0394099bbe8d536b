package csvio

import (
	"testing"

	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/storagetest"
)

// checkExact expects an error that says what is lost, or none if that is empty. Without the option, each field is a number.
func checkExact[T any](t *testing.T, lost map[string]string) {
	t.Helper()
	for field, what := range lost {
		in := storagetest.Put("exact", []byte("value,b\n1,\n,\n\""+field+"\",\n"))
		if _, err := readRows[batch.Optional[T]](t, in); err != nil {
			t.Errorf("%s without the option: %v", field, err)
		}
		if _, err := readRows[batch.Optional[T]](t, in, ExactNumbers()); what != "" {
			faulttest.Want(t, err, fault.User, "line 4", field, "would lose "+what)
		} else if err != nil {
			t.Errorf("%s: %v", field, err)
		}
	}
}

func TestExactNumbers(t *testing.T) {
	checkExact[int64](t, map[string]string{
		"0": "", "-7": "", " 12 ": "", "30.0": "", "1,234,567": "", "9007199254740993": "",
		"01067": "its leading zeros", " -007": "its leading zeros", "+4930123": "its plus sign", "30 123 456": "its spaces", "12E3": "its letter",
	})
	checkExact[float64](t, map[string]string{
		"0.5": "", "+0.5": "", "-0.000": "", "1e300": "", "1.0E-5": "", "NaN": "", "+Inf": "", "1 234.5": "", "0.1000000000000000000000": "",
		"0.30000000000000004": "", "0.10000000000000001": "", "1.000000000000000056e-01": "", "9007199254740992": "",
		"01.5": "its leading zeros", "9007199254740993": "digits", "99999999999999.99": "digits", "0.12345678901234567891": "digits", "1e-999": "digits",
	})
	checkExact[float32](t, map[string]string{"16777216": "", "0.1": "", "16777217": "digits"})
}
