package node

// PanicInDispatcher makes a dispatcher query panic.
func (n *Node) PanicInDispatcher() { n.dispatch.Explain(nil) }
