// Package tree draws trees as text, such as the plans of EXPLAIN.
package tree

// Walk visits the nodes of a tree in preorder. It calls the visit function with the prefix for each
// node's line. The prefix is empty for the root and draws the branches for other nodes.
//
//	join
//	├─ scan 'a.csv'
//	└─ filter x > 1
//	   └─ scan 'b.csv'
func Walk[N any](root N, inputs func(N) []N, visit func(before string, n N)) {
	visit("", root)
	walk("", root, inputs, visit)
}

// maxIndent is the length in bytes at which indentation stops growing, so that the output size
// stays linear in the number of nodes, even for a very deep tree.
const maxIndent = 300

func walk[N any](before string, n N, inputs func(N) []N, visit func(string, N)) {
	list := inputs(n)
	for i, in := range list {
		branch, below := "├─ ", "│  "
		if i == len(list)-1 {
			branch, below = "└─ ", "   "
		}
		visit(before+branch, in)
		if len(before) >= maxIndent {
			below = ""
		}
		walk(before+below, in, inputs, visit)
	}
}
