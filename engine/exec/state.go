package exec

import (
	"reflect"
	"sync"
)

// State holds one value of each type. The operator packages keep there what outlasts a single operator, so this package need not know their
// types. The zero value is empty. A State is safe for concurrent use.
type State struct {
	mu     sync.Mutex
	values map[reflect.Type]any
}

// StateOf returns the T of a state. The first call adds a zero T.
func StateOf[T any](s *State) *T {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := reflect.TypeFor[T]()
	if s.values[key] == nil {
		if s.values == nil {
			s.values = map[reflect.Type]any{}
		}
		s.values[key] = new(T)
	}
	return s.values[key].(*T)
}

// Close removes all values, and closes those that have a method Close. It follows their last use.
func (s *State) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, v := range s.values {
		if c, ok := v.(interface{ Close() }); ok {
			c.Close()
		}
	}
	s.values = nil
}
