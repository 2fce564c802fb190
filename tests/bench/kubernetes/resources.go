package main

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"../measure"
)

const samplingInterval = 50 * time.Millisecond

// A sampler finds the peaks of a server's memory and disk space.
type sampler struct {
	server measure.Server
	peaks  map[string]float64
	stop   chan struct{}
}

func startSampling(server measure.Server) *sampler {
	s := &sampler{server, map[string]float64{}, make(chan struct{})}
	go func() {
		for {
			select {
			case <-s.stop:
				return
			case <-time.After(samplingInterval):
				s.sample()
			}
		}
	}()
	return s
}

func (s *sampler) sample() {
	disk := s.server.DiskSpace()
	reserve := measure.AllocatedBytes(filepath.Join(s.server.Directory, "reserve"))
	for name, value := range map[string]float64{
		"anonymous_bytes":  s.server.AnonymousMemory(),
		"disk_bytes":       disk,
		"reserve_bytes":    reserve,
		"unreserved_bytes": disk - reserve,
	} {
		s.peaks[name] = math.Max(s.peaks[name], value)
	}
}

func (s *sampler) stopAndReport() {
	s.stop <- struct{}{}
	s.sample()
	measure.Report("resident_bytes", s.server.PeakResidentMemory())
	for name, value := range s.peaks {
		measure.Report(name, value)
	}
}

// Flushes the page cache, and returns the bytes that have been written since the boot to the block
// device with this directory. Returns NaN if the file system names no device, as tmpfs, overlayfs
// and Btrfs do.
func bytesWrittenToDevice(directory string) float64 {
	const sectorsWritten, sectorBytes = 6, 512 // see Documentation/block/stat.rst in Linux
	var info syscall.Stat_t
	measure.Check(syscall.Stat(directory, &info))
	syscall.Sync()
	text, _ := os.ReadFile(
		fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(info.Dev), unix.Minor(info.Dev)))
	fields := strings.Fields(string(text))
	if len(fields) <= sectorsWritten {
		return math.NaN()
	}
	sectors, err := strconv.ParseFloat(fields[sectorsWritten], 64)
	measure.Check(err)
	return sectors * sectorBytes
}
