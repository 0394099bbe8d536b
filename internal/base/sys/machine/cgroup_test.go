package machine

import (
	"math"
	"path"
	"testing"
	"testing/fstest"
)

const (
	mountV2  = "42 32 0:39 / /sys/fs/cgroup rw,relatime shared:9 - cgroup2 cgroup2 rw,nsdelegate\n"
	mountCPU = "33 32 0:30 / /sys/fs/cgroup/cpu,cpuacct rw,relatime - cgroup cgroup rw,cpu,cpuacct\n"
	mountV1  = "36 32 0:33 / /sys/fs/cgroup/memory rw,relatime - cgroup cgroup rw,memory\n"
)

func TestCgroupLimit(t *testing.T) {
	type files map[string]string
	for name, c := range map[string]struct {
		groups, mounts string
		limits         files // below /sys/fs/cgroup
		want           int64
		from           string
	}{
		"none": {"0::/\n", mountV2, nil, math.MaxInt64, ""},
		"a service": {
			"0::/system.slice/a.service\n", mountV2,
			files{"system.slice/memory.max": "max\n", "system.slice/a.service/memory.max": "700\n", "system.slice/a.service/memory.high": "max\n"},
			700, "system.slice/a.service/memory.max",
		},
		"a service that is slowed down first": {
			"0::/system.slice/a.service\n", mountV2,
			files{"system.slice/a.service/memory.max": "700\n", "system.slice/a.service/memory.high": "600\n"},
			600, "system.slice/a.service/memory.high",
		},
		"the slice above": {
			"0::/user.slice/user-1000.slice/session-3.scope\n", mountV2,
			files{"user.slice/memory.max": "500\n", "user.slice/user-1000.slice/session-3.scope/memory.max": "700\n"},
			500, "user.slice/memory.max",
		},
		"version 1": {
			"5:cpu,cpuacct:/b\n4:memory:/a/b\n1:name=systemd:/c\n", mountCPU + mountV1,
			files{"memory/a/b/memory.limit_in_bytes": "9223372036854771712\n", "memory/a/memory.limit_in_bytes": "700\n", "cpu,cpuacct/b/memory.limit_in_bytes": "1\n"},
			700, "memory/a/memory.limit_in_bytes",
		},
		"both versions, version 1 counts": {
			"4:memory:/a\n0::/b\n", mountV1 + "42 32 0:39 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n",
			files{"memory/a/memory.limit_in_bytes": "700\n", "unified/b/cgroup.procs": "1\n"},
			700, "memory/a/memory.limit_in_bytes",
		},
		"a container with a namespace": {"0::/\n", mountV2, files{"memory.max": "700\n"}, 700, "memory.max"},
		"a container that sees its own group alone": {
			"4:memory:/docker/1f/inner\n", "36 32 0:33 /docker/1f /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n",
			files{"memory/memory.limit_in_bytes": "700\n", "memory/inner/memory.limit_in_bytes": "600\n"},
			600, "memory/inner/memory.limit_in_bytes",
		},
		"a container whose names differ": {
			"4:memory:/\n", "36 32 0:33 /docker/1f /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n",
			files{"memory/memory.limit_in_bytes": "700\n"},
			700, "memory/memory.limit_in_bytes",
		},
		"a group beside the namespace": {
			"0::/../other\n", mountV2, files{"memory.max": "700\n", "../other/memory.max": "1\n"}, 700, "memory.max",
		},
		"another group's mount": {
			"0::/ab\n", "43 32 0:39 /a /mnt rw - cgroup2 cgroup2 rw\n" + mountV2,
			files{"ab/memory.max": "700\n", "../../../mnt/memory.max": "1\n"}, 700, "ab/memory.max",
		},
		"a mount point with a space": {
			"0::/a\n", `42 32 0:39 / /sys/fs/cgroup/my\040groups rw - cgroup2 cgroup2 rw` + "\n",
			files{"my groups/a/memory.max": "700\n"}, 700, "my groups/a/memory.max",
		},
		"no mounts": {"0::/a\n", "", files{"a/memory.max": "700\n"}, math.MaxInt64, ""},
	} {
		t.Run(name, func(t *testing.T) {
			system := fstest.MapFS{
				"proc/self/cgroup":    {Data: []byte(c.groups)},
				"proc/self/mountinfo": {Data: []byte("23 1 0:2 / /proc rw - proc proc rw\n" + c.mounts)},
			}
			for name, text := range c.limits {
				system[path.Join("sys/fs/cgroup", name)] = &fstest.MapFile{Data: []byte(text)}
			}
			want := c.from
			if want != "" {
				want = "/sys/fs/cgroup/" + want
			}
			if limit, file := cgroupLimit(system); limit != c.want || file != want {
				t.Errorf("limit %d from %q, want %d from %q", limit, file, c.want, want)
			}
		})
	}
	if limit, file := cgroupLimit(fstest.MapFS{}); limit != math.MaxInt64 || file != "" {
		t.Errorf("without /proc the limit is %d from %q", limit, file)
	}
}
