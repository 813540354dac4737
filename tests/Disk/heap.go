// Builds a tree of about 80 MiB on Go's heap, collects garbage, and prints a checksum of the tree.
package main

import (
	"fmt"
	"runtime"
)

type node struct {
	left, right *node
	words       [78]uint64
}

func build(depth int, seed uint64) *node {
	if depth == 0 {
		return nil
	}
	it := &node{left: build(depth-1, 2*seed), right: build(depth-1, 2*seed+1)}
	for i := range it.words {
		it.words[i] = seed*0x9e3779b97f4a7c15 + uint64(i)
	}
	return it
}

func checksum(it *node, sum uint64) uint64 {
	if it == nil {
		return sum
	}
	for _, word := range it.words {
		sum = sum*31 + word
	}
	return checksum(it.right, checksum(it.left, sum))
}

func main() {
	root := build(17, 1)
	runtime.GC()
	fmt.Println(checksum(root, 0))
}
