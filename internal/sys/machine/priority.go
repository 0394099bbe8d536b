package machine

import "syscall"

// lowNice is added to the nice value of this process. It leaves a thread about a tenth of a core that it competes for.
const lowNice = 10

// LowerPriority lets the processes of a tree yield the cores to this one and its other children. The root must lead its process group.
// Threads and processes that they start later inherit the priority.
func LowerPriority(pid int) {
	own, err := syscall.Getpriority(syscall.PRIO_PROCESS, 0) // 20 minus the nice value
	if err != nil || pid == 0 {
		return
	}
	for p := range tree(pid) {
		// Only a group can be changed with all its threads. The call fails for a process that leads none.
		_ = syscall.Setpriority(syscall.PRIO_PGRP, p.pid, 20-own+lowNice) //nolint:errcheck // see above
	}
}
