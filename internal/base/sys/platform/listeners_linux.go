//go:build !fletch_posix

package platform

import (
	"encoding/binary"
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

// The layout of inet_diag_req_v2 and inet_diag_msg: see sock_diag(7).
const (
	requestBytes, requestStates, requestPort = 56, 4, 8
	socketBytes, socketPort, socketUser      = 72, 4, 64

	listening = 1 << 10 // the set of states that has only TCP_LISTEN
)

// Listeners asks netlink. /proc/net/tcp has them too, but reading it takes the kernel through its table of all
// connections: 4 ms on an idle machine.
func Listeners(family byte, port int) (users []int, err error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd) //nolint:errcheck // it holds nothing
	if err := unix.Sendto(fd, listenersRequest(family, port), 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return nil, err
	}
	for buffer := make([]byte, 8<<10); ; {
		n, err := unix.Read(fd, buffer) // the kernel has queued the next messages before the last call returned
		if err != nil {
			return nil, err
		}
		messages, err := syscall.ParseNetlinkMessage(buffer[:n])
		if err != nil {
			return nil, err
		}
		for _, m := range messages {
			switch {
			case m.Header.Type == unix.NLMSG_DONE && len(m.Data) >= 4 && binary.NativeEndian.Uint32(m.Data) == 0:
				return users, nil
			case m.Header.Type != unix.SOCK_DIAG_BY_FAMILY || len(m.Data) < socketBytes:
				return nil, errors.New("the kernel does not list sockets")
			case int(binary.BigEndian.Uint16(m.Data[socketPort:])) == port:
				users = append(users, int(binary.NativeEndian.Uint32(m.Data[socketUser:])))
			}
		}
	}
}

func listenersRequest(family byte, port int) []byte {
	message := make([]byte, unix.SizeofNlMsghdr+requestBytes)
	binary.NativeEndian.PutUint32(message, uint32(len(message)))
	binary.NativeEndian.PutUint16(message[4:], unix.SOCK_DIAG_BY_FAMILY)
	binary.NativeEndian.PutUint16(message[6:], unix.NLM_F_REQUEST|unix.NLM_F_DUMP)
	request := message[unix.SizeofNlMsghdr:]
	request[0], request[1] = family, unix.IPPROTO_TCP
	binary.NativeEndian.PutUint32(request[requestStates:], listening)
	binary.BigEndian.PutUint16(request[requestPort:], uint16(port))
	return message
}
