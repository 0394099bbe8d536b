package config

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
)

// Value sets a setting from a text. Its error says which values are valid.
type Value interface {
	Set(text string) error
}

// Func is a Value that a function sets.
type Func func(text string) error

// Set implements Value.
func (f Func) Set(text string) error { return f(text) }

type switchValue struct{ to *bool }

func (v switchValue) Set(text string) error {
	on, err := strconv.ParseBool(text)
	if err != nil {
		return errors.New("want true or false")
	}
	*v.to = on
	return nil
}

// Switch is true or false.
func Switch(to *bool) Value { return switchValue{to} }

// Text is any text.
func Text(to *string) Value {
	return Checked(to, func(string) error { return nil })
}

// Checked is a text that check accepts.
func Checked(to *string, check func(string) error) Value {
	return Func(func(text string) error {
		*to = text
		return check(text)
	})
}

// Choice is one of several words.
func Choice(to *string, words ...string) Value {
	return Func(func(text string) error {
		if !slices.Contains(words, text) {
			return fmt.Errorf("want %s", strings.Join(words, " or "))
		}
		*to = text
		return nil
	})
}

// Count is a number within limits.
func Count(to *int, least, most int) Value {
	return Func(func(text string) error {
		n, err := strconv.Atoi(text)
		if err != nil || n < least || n > most {
			return fmt.Errorf("want a number from %d to %d", least, most)
		}
		*to = n
		return nil
	})
}

// Size is a number of bytes.
func Size(to *int64, least, most int64) Value {
	return Func(func(text string) error {
		n, err := units.ParseSizeWithin(text, least, most)
		if err != nil {
			return err
		}
		*to = n
		return nil
	})
}

// Duration is a time with its unit.
func Duration(to *time.Duration, least time.Duration) Value {
	return Func(func(text string) error {
		d, err := time.ParseDuration(text)
		if err != nil || d < least {
			return fmt.Errorf("want a duration of at least %v, such as 10s or 2m", least)
		}
		*to = d
		return nil
	})
}

// Address is host:port. A listener's address may lack the host.
func Address(to *string) Value {
	return Func(func(text string) error {
		if !isAddress(text) {
			return errors.New("want an address, as host:port")
		}
		// A template can't know the family of an IP address, so it writes [IP]:PORT. URLs allow the brackets only for IPv6.
		host, port, err := net.SplitHostPort(text)
		*to = net.JoinHostPort(host, port)
		return err
	})
}

// Addresses are several addresses host:port, separated by commas.
func Addresses(to *[]string) Value {
	return Func(func(text string) error {
		var list []string
		for address := range strings.SplitSeq(text, ",") {
			address = strings.TrimSpace(address)
			if !isAddress(address) {
				return errors.New("want addresses, as host:port,host:port")
			}
			list = append(list, address)
		}
		*to = list
		return nil
	})
}

// Paths accepts paths that are separated by commas. They become absolute.
func Paths(to *[]string) Value {
	return Func(func(text string) error {
		var paths []string
		for path := range strings.SplitSeq(text, ",") {
			absolute, err := filepath.Abs(strings.TrimSpace(path))
			if err != nil || strings.TrimSpace(path) == "" {
				return errors.New("use paths that are separated by commas")
			}
			paths = append(paths, absolute)
		}
		*to = paths
		return nil
	})
}

// Labels are the labels of a worker, separated by commas.
func Labels(to *[]string) Value {
	return Func(func(text string) (err error) {
		*to, err = plan.ParseLabels(text)
		return err
	})
}

func isAddress(text string) bool {
	_, port, err := net.SplitHostPort(text)
	if err != nil {
		return false
	}
	_, err = strconv.ParseUint(port, 10, 16)
	return err == nil
}

// Pair is a name and its address.
type Pair struct{ Name, Address string }

// Pairs are several pairs name=host:port, separated by commas.
func Pairs(to *[]Pair) Value {
	return Func(func(text string) error {
		var list []Pair
		for item := range strings.SplitSeq(text, ",") {
			name, address, ok := strings.Cut(strings.TrimSpace(item), "=")
			if !ok || name == "" || !isAddress(address) {
				return errors.New("want names with addresses, as m1=host:port,m2=host:port")
			}
			if slices.ContainsFunc(list, func(p Pair) bool { return p.Name == name || p.Address == address }) {
				return fmt.Errorf("%s is given twice", item)
			}
			list = append(list, Pair{name, address})
		}
		*to = list
		return nil
	})
}
