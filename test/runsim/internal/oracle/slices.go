package oracle

import "slices"

func filter[T any](all []T, keeps func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return !keeps(x) })
}

func minus[T comparable](all, others []T) []T {
	return filter(all, func(x T) bool { return !slices.Contains(others, x) })
}

func count(in []Row, id int64) int { return len(filter(in, func(r Row) bool { return r.ID == id })) }

func hasFile(in []Row, file int64) bool {
	return slices.ContainsFunc(in, func(r Row) bool { return r.File == file })
}
