// Package config reads settings. A flag takes precedence over its variable FLETCH_*, the variable over the
// configuration file, and the file over the default. An error about a value names its source. The file is TOML or YAML,
// depending on its suffix. It has one section for each group of settings:
//
//	[client]
//	master = ["10.0.0.1:7400", "10.0.0.2:7400"]
//
//	[worker]
//	memory = "8GiB"
//
// Every command checks the whole file for unknown keys. This package is not an API.
package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"fletch/internal/base/sys/xdg"
	"fletch/internal/base/text/terminal"
)

// Setting is one setting: the flag --name, the variable FLETCH_NAME, and the key name in its section of the file.
type Setting struct {
	Name     string
	Short    string // another name of the flag; empty if there is none
	Usage    string // with the name of the value in backquotes, and the default
	Value    Value
	Variable string // empty: it follows from Name
	FlagOnly bool   // it has no variable and no key, because it is useful only for a single call

	noFlag bool // another setting of the command has its flag
}

// Section is a group of settings. A section without a name does not appear in the file.
type Section struct {
	Name     string
	Settings []Setting
}

// variable returns the name of a setting's variable.
func (s *Setting) variable() string {
	return cmp.Or(s.Variable, "FLETCH_"+strings.ToUpper(strings.ReplaceAll(s.Name, "-", "_")))
}

// Flags returns the flags of the settings, for Read.
func (s Section) Flags() []cli.Flag {
	var flags []cli.Flag
	for _, set := range s.Settings {
		if set.noFlag {
			continue
		}
		usage := set.Usage
		var aliases []string
		if set.Short != "" {
			aliases = []string{set.Short}
		}
		if !set.FlagOnly {
			usage += " [$" + set.variable() + "]"
		}
		if _, ok := set.Value.(switchValue); ok {
			flags = append(flags, &cli.BoolFlag{Name: set.Name, Aliases: aliases, Usage: usage, DisableDefaultText: true})
		} else {
			flags = append(flags, &cli.StringFlag{Name: set.Name, Aliases: aliases, Usage: usage})
		}
	}
	return flags
}

// FileFlag is the flag that names the file; its variable is FLETCH_CONFIG. Without them, the default file is read if it
// exists.
const FileFlag = "config"

// Read sets the settings of the sections. known lists all sections that the file may have.
func Read(c *cli.Context, known []Section, sections ...Section) error {
	f, err := fileOf(c)
	if err == nil {
		err = f.check(known)
	}
	if err != nil {
		return terminal.Usagef("%w", err)
	}
	var errs []error
	for _, s := range sections {
		for i := range s.Settings {
			errs = append(errs, s.Settings[i].read(c, f[s.Name]))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return terminal.Usagef("%w", err)
	}
	return nil
}

// ReadFile sets a section from the file alone. It is for the section of another process, to which this one's flags and variables don't apply.
func ReadFile(c *cli.Context, s Section) error {
	f, err := fileOf(c)
	if err != nil {
		return terminal.Usagef("%w", err)
	}
	for _, set := range s.Settings {
		if e, ok := f[s.Name][set.Name]; ok {
			if err := set.Value.Set(e.text); err != nil {
				return terminal.Usagef("%s = %s: %w", e.where, e.text, err)
			}
		}
	}
	return nil
}

// fileOf reads the file of a command. The default file may be missing, and so may the user's directory for it.
func fileOf(c *cli.Context) (file, error) {
	if path := cmp.Or(c.String(FileFlag), os.Getenv("FLETCH_CONFIG")); path != "" {
		return readFile(path)
	}
	path, _ := xdg.Config("config.toml") //nolint:errcheck // the path is empty then, and no file has that name
	f, err := readFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return f, err
}

// read sets a setting from the first source that has it.
func (s *Setting) read(c *cli.Context, keys map[string]entry) error {
	var text, source string
	switch e, inFile := keys[s.Name]; {
	case !s.noFlag && c.IsSet(s.Name):
		text, source = c.String(s.Name), "--"+s.Name+" "
		if _, ok := s.Value.(switchValue); ok {
			text = strconv.FormatBool(c.Bool(s.Name))
		}
	case s.FlagOnly:
		return nil
	case os.Getenv(s.variable()) != "":
		text, source = os.Getenv(s.variable()), s.variable()+"="
	case inFile:
		text, source = e.text, e.where+" = "
	default:
		return nil
	}
	if err := s.Value.Set(text); err != nil {
		return fmt.Errorf("%s%s: %w", source, text, err)
	}
	return nil
}

// check refuses unknown sections and keys.
func (f file) check(known []Section) error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(f)) {
		i := slices.IndexFunc(known, func(s Section) bool { return s.Name == name && name != "" })
		for _, key := range slices.Sorted(maps.Keys(f[name])) {
			switch e := f[name][key]; {
			case name == "":
				errs = append(errs, fmt.Errorf("%s: the setting is not in a section; the sections are %s", e.where, names(known)))
			case i < 0:
				errs = append(errs, fmt.Errorf("%s: there is no section %s; the sections are %s", e.where, name, names(known)))
			case !slices.ContainsFunc(known[i].Settings, func(s Setting) bool { return s.Name == key && !s.FlagOnly }):
				errs = append(errs, fmt.Errorf("%s: there is no such setting; the section has %s", e.where, settings(known[i])))
			}
		}
	}
	return errors.Join(errs...)
}

func names(known []Section) string {
	var list []string
	for _, s := range known {
		list = append(list, s.Name)
	}
	return strings.Join(list, ", ")
}

func settings(s Section) string {
	var list []string
	for i := range s.Settings {
		if !s.Settings[i].FlagOnly {
			list = append(list, s.Settings[i].Name)
		}
	}
	return strings.Join(list, ", ")
}

// WithoutFlagsOf returns the section without the flags that are also in others. Such a setting keeps its variable and its key.
func (s Section) WithoutFlagsOf(others []Section) Section {
	for i := range s.Settings {
		set := &s.Settings[i]
		set.noFlag = slices.ContainsFunc(others, func(other Section) bool {
			return slices.ContainsFunc(other.Settings, func(o Setting) bool { return o.Name == set.Name })
		})
	}
	return s
}
