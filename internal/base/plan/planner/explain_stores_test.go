package planner

import (
	"testing"

	"fletch/internal/base/plan"
)

func TestPlacesOf(t *testing.T) {
	splits := []plan.Split{
		{Files: []plan.FileRange{{Path: "/data/a", Size: 5}, {Path: "s3://logs/a", Length: 50, Size: 100}}},
		{Files: []plan.FileRange{{Path: "s3://logs/a", Offset: 50, Length: 50, Size: 100}, {Path: "s3://logs/b/c", Size: 2000}, {Path: "s3://old/a", Size: 3}}},
	}
	for _, test := range []struct {
		files  int
		splits []plan.Split
		want   string
	}{
		{4, splits, "1 file and 2 objects of s3://logs with 2.1 kB and 1 object of s3://old with 3 B"},
		{3, splits[1:], "1 file and 1 object of s3://logs with 2.0 kB and 1 object of s3://old with 3 B"},
		{0, nil, "0 files"},
	} {
		if got := placesOf(test.files, test.splits); got != test.want {
			t.Errorf("%q, want %q", got, test.want)
		}
	}
}

func TestInputName(t *testing.T) {
	for want, in := range map[string]plan.Input{
		"3 items":                  {Items: 3},
		"a@b/c?.csv and 1 more":    {Patterns: []string{"a@b/c?.csv", "d"}},
		"https://host/a@b.csv":     {Patterns: []string{"https://ann:p@ss@host/a@b.csv?signature=secret"}},
		"HTTP://host":              {Patterns: []string{"HTTP://token@host?to=a@b/secret"}},
		"http://host/a and 1 more": {Patterns: []string{"http://host/a#secret", "http://secret@host/b"}},
		"s3://bucket/day=?/*":      {Patterns: []string{"s3://key:secret@bucket/day=?/*"}},
	} {
		if got := in.Name(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	splits := []plan.Split{{Files: []plan.FileRange{{Path: "https://ann:secret@host?secret", Size: 3}}}}
	if got := placesOf(1, splits); got != "1 object of https://host with 3 B" {
		t.Errorf("placesOf returns %q", got)
	}
}
