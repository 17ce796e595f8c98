package lab

import (
	"bytes"
	"encoding/binary"
	"math/rand"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Link says what happens to the packets from one machine to another. The zero value is a perfect link.
type Link struct {
	Loss   float64       // the share that vanishes
	Delay  time.Duration // of each packet
	Jitter time.Duration // up to so much more, so packets overtake each other
	Resets bool          // the sender is told that its connection is broken, and the receiver hears nothing
}

// Network is a switch that passes IP packets between the machines' TUN devices. So it needs neither netem nor a firewall.
type Network struct {
	machines []*Machine
	devices  []*os.File
	mutex    sync.Mutex
	links    map[[2]*Machine]Link
}

func newNetwork(machines []*Machine) *Network {
	n := &Network{machines: machines}
	n.Heal()
	for _, machine := range machines {
		machine.inside(func() { n.devices = append(n.devices, openDevice(machine.Host())) })
	}
	for from := range machines {
		go n.forward(from)
	}
	return n
}

func openDevice(address string) *os.File {
	device, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	Must(err)
	request, err := unix.NewIfreq("net0")
	Must(err)
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	Must(unix.IoctlIfreq(device, unix.TUNSETIFF, request))
	Output("ip", "address", "add", address+"/24", "dev", "net0")
	Output("ip", "link", "set", "net0", "up", "mtu", "9000")
	Output("ip", "link", "set", "lo", "up")
	return os.NewFile(uintptr(device), "net0")
}

// Set changes one direction.
func (n *Network) Set(from, to *Machine, link Link) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.links[[2]*Machine{from, to}] = link
}

// Heal makes all links perfect.
func (n *Network) Heal() {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.links = map[[2]*Machine]Link{}
}

func (n *Network) link(from, to *Machine) Link {
	if from.isOff.Load() || to.isOff.Load() {
		return Link{Loss: 1}
	}
	n.mutex.Lock()
	defer n.mutex.Unlock()
	return n.links[[2]*Machine{from, to}]
}

func (n *Network) forward(from int) {
	const lastByteOfDestination = 19
	buffer := make([]byte, 1<<16)
	for {
		size, err := n.devices[from].Read(buffer)
		Must(err)
		to := int(buffer[lastByteOfDestination]) - firstHost
		if isIPv4 := buffer[0]>>4 == 4; !isIPv4 || to < 0 || to >= len(n.machines) {
			continue
		}
		// A write that fails is one more lost packet.
		switch link := n.link(n.machines[from], n.machines[to]); {
		case rand.Float64() < link.Loss:
		case link.Resets:
			_, _ = n.devices[from].Write(resetFor(buffer[:size]))
		case link.Delay == 0:
			_, _ = n.devices[to].Write(buffer[:size])
		default:
			packet := append([]byte(nil), buffer[:size]...)
			delay := link.Delay + time.Duration(rand.Int63n(int64(link.Jitter)+1))
			time.AfterFunc(delay, func() { _, _ = n.devices[to].Write(packet) })
		}
	}
}

// resetFor answers a packet of an open TCP connection as a firewall does that has forgotten it. For other packets it returns nil.
func resetFor(packet []byte) []byte {
	const headerBytes, tcp, rst, ack = 20, 6, 0x04, 0x10
	segment := packet[headerBytes:]
	if packet[9] != tcp || segment[13]&(rst|ack) != ack {
		return nil
	}
	join := func(parts ...[]byte) []byte { return bytes.Join(parts, nil) }
	addresses := join(packet[16:20], packet[12:16])
	ip := join([]byte{0x45, 0, 0, 2 * headerBytes, 0, 0, 0, 0, 64, tcp, 0, 0}, addresses)
	reset := join(segment[2:4], segment[0:2], segment[8:12], []byte{0, 0, 0, 0, headerBytes / 4 << 4, rst, 0, 0, 0, 0, 0, 0})
	binary.BigEndian.PutUint16(ip[10:], checksum(ip))
	binary.BigEndian.PutUint16(reset[16:], checksum(join(addresses, []byte{0, tcp, 0, headerBytes}, reset)))
	return join(ip, reset)
}

func checksum(data []byte) uint16 {
	sum := 0
	for ; len(data) > 0; data = data[2:] {
		sum += int(binary.BigEndian.Uint16(data))
	}
	return ^uint16(sum % 0xffff)
}
