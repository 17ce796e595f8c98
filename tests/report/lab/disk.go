package lab

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"math/rand"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	diskBytes  = 1 << 30
	blockBytes = 4096
)

// Disk is an ext4 filesystem on a loop device.
type Disk struct {
	Data   string // the server's folder
	root   string
	device *os.File
}

func newDisk(folder string) *Disk {
	d := &Disk{root: filepath.Join(folder, "disk"), Data: filepath.Join(folder, "disk", "data")}
	image := filepath.Join(folder, "image")
	Must(os.WriteFile(image, nil, 0o600))
	Must(os.Truncate(image, diskBytes))
	Output("mkfs.ext4", "-q", "-m", "0", "-N", "1024", "-J", "size=8", image)
	var err error
	d.device, err = os.Open(strings.TrimSpace(Output("losetup", "--find", "--show", image)))
	Must(err)
	Output("losetup", "--detach", d.device.Name()) // it is open, so this takes effect when we end
	Must(os.Mkdir(d.root, 0o700))
	d.mount()
	d.Wipe()
	return d
}

func (d *Disk) mount() { Must(unix.Mount(d.device.Name(), d.root, "ext4", 0, "")) }

func (d *Disk) mountAgain() {
	Must(Retry(30*time.Second, func() error { return unix.Unmount(d.root, 0) }))
	d.mount()
}

func (d *Disk) control(call func(root int) error) {
	root, err := os.Open(d.root)
	Must(err)
	defer root.Close()
	Must(call(int(root.Fd())))
}

// shutDown stops the filesystem without writing its journal or its cached pages, as xfstests does for a power cut.
func (d *Disk) shutDown() {
	const ext4Shutdown, noLogFlush = 0x8004587d, 2
	d.control(func(root int) error { return unix.IoctlSetPointerInt(root, ext4Shutdown, noLogFlush) })
}

// Wipe leaves an empty folder for the server.
func (d *Disk) Wipe() {
	Must(os.RemoveAll(d.Data))
	Must(os.Mkdir(d.Data, 0o700))
	d.control(unix.Syncfs)
}

// Fill takes all free space, until the returned function is called.
func (d *Disk) Fill() (free func()) {
	file, err := os.Create(filepath.Join(d.root, "filler"))
	Must(err)
	Must(os.Remove(file.Name()))
	if err := unix.Fallocate(int(file.Fd()), 0, 0, diskBytes); !errors.Is(err, unix.ENOSPC) {
		panic(err)
	}
	return func() {
		Must(file.Close())
		d.control(unix.Syncfs)
	}
}

// Damage picks one of the server's files. It flips bits there, zeroes a block, or cuts off the end.
func (d *Disk) Damage(random *rand.Rand) {
	var paths []string
	Must(filepath.Walk(d.Data, func(path string, info fs.FileInfo, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil && info.Mode().IsRegular() && !strings.HasPrefix(info.Name(), "lock") {
			paths = append(paths, path)
		}
		return err
	}))
	for _, i := range random.Perm(len(paths)) {
		if damageFile(paths[i], random) {
			return
		}
	}
	panic("no file has data to damage")
}

// damageFile writes only what it alters, because the server may be writing too.
func damageFile(path string, random *rand.Rand) bool {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return false
	}
	Must(err)
	defer file.Close()
	content, err := io.ReadAll(file)
	Must(err)
	used := len(bytes.TrimRight(content, "\x00"))
	if used == 0 {
		return false
	}
	switch at := int64(random.Intn(1+(used-1)/blockBytes) * blockBytes); random.Intn(4) {
	case 0:
		err = file.Truncate(at)
	case 1:
		_, err = file.WriteAt(make([]byte, blockBytes), at)
	default:
		for flips := 0; flips < 8+used/blockBytes/8 && err == nil; flips++ {
			place := random.Intn(used)
			_, err = file.WriteAt([]byte{content[place] ^ 1<<random.Intn(8)}, int64(place))
		}
	}
	Must(err)
	return true
}

// DamageText flips the last bit of this text, wherever the files of this pattern have it.
func (d *Disk) DamageText(pattern, text string) {
	paths, err := filepath.Glob(filepath.Join(d.Data, pattern))
	Must(err)
	for _, path := range paths {
		if file, err := os.OpenFile(path, os.O_RDWR, 0); err == nil {
			content, _ := io.ReadAll(file)
			for _, place := range regexp.MustCompile(regexp.QuoteMeta(text)).FindAllIndex(content, -1) {
				_, err = file.WriteAt([]byte{content[place[1]-1] ^ 1}, int64(place[1]-1))
				Must(err)
			}
			Must(file.Close())
		}
	}
}
