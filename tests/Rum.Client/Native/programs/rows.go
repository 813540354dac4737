// Fills more memory than is local from several goroutines, and has a child do the same. It prints "ok rows".
package main

import (
	"bytes"
	"os"
	"os/exec"
	"sync"
	"syscall"
)

const workers, rowsEach, rowBytes = 4, 20000, 1000

func require(condition bool, problem any) {
	if !condition {
		panic(problem)
	}
}

func main() {
	var rows [workers][][]byte
	var group sync.WaitGroup
	for worker := range rows {
		group.Add(1)
		go func(own *[][]byte) {
			defer group.Done()
			for i := 0; i < rowsEach; i++ {
				*own = append(*own, bytes.Repeat([]byte{byte(i%255 + 1)}, rowBytes))
			}
		}(&rows[worker])
	}
	group.Wait()
	if len(os.Args) == 1 {
		self, _ := os.Executable()
		output, err := exec.Command(self, "child").CombinedOutput()
		require(err == nil && string(output) == "ok rows\n", string(output))
	}
	for _, own := range rows {
		for i, row := range own {
			require(bytes.Count(row, []byte{byte(i%255 + 1)}) == rowBytes, "a row is wrong")
		}
	}
	var usage syscall.Rusage
	require(syscall.Getrusage(syscall.RUSAGE_SELF, &usage) == nil, "getrusage")
	require(len(os.Args) == 1 || usage.Maxrss<<10 < workers*rowsEach*rowBytes, "the memory stayed local")
	os.Stdout.WriteString("ok rows\n")
}
