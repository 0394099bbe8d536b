package trust

import "slices"

// A key is rotated in three steps, without downtime: the new key is accepted everywhere before it signs anywhere, and the old one signs nowhere
// before it is refused. After each step, all processes must have the new file.

// Rotated returns the secret after the next step, and says what the step has done.
func (s *Secret) Rotated() (after *Secret, done string, err error) {
	first, others := s.keys[0], s.keys[1:]
	if last := len(others) - 1; last >= 0 && others[last].state == old {
		return &Secret{s.keys[:last+1], s.ca}, "removed the old key, which was the last step", nil
	}
	if i := slices.IndexFunc(others, func(k *key) bool { return k.state == next }); i >= 0 {
		keys := append([]*key{others[i].as("")}, slices.Delete(slices.Clone(others), i, i+1)...)
		return &Secret{append(keys, first.as(old)), s.ca}, "switched to the new key; the old one is still accepted", nil
	}
	k, err := randomKey()
	if err != nil {
		return nil, "", err
	}
	return &Secret{append(slices.Clone(s.keys), k.as(next)), s.ca}, "added a new key, which is accepted from now on", nil
}

func (k *key) as(state keyState) *key {
	changed := *k
	changed.state = state
	return &changed
}
