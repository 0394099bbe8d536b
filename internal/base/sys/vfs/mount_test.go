package vfs

import "testing"

func TestFindMount(t *testing.T) {
	const table = `/dev/sda / ext4 rw 0 0
systemd-1 /mnt/a\040b autofs rw 0 0
host:/x /mnt/a\040b nfs4 rw,nocto 0 0
tmpfs /mnt tmpfs rw 0 0
`
	types := map[string]string{"/": "ext4", "/mnt/a b": "nfs4", "/mnt/a b/c": "nfs4", "/mnt/a bc": "tmpfs"}
	for path, want := range types {
		if m := findMount(table, path); m.Type != want {
			t.Errorf("%s is on %+v, want %s", path, m, want)
		}
	}
}
