package node

import "context"

// A TaskQuery requests what only a node with a task's handler has.
type TaskQuery struct {
	Task  string `json:"task"`
	Input []byte `json:"input,omitempty"` // to check
}

// A TaskReport answers a [TaskQuery].
type TaskReport struct {
	CommandLine string `json:"command,omitempty"` // masked; empty unless it is from a commands file
	Description string `json:"description,omitempty"`

	InputProblem  string `json:"input_problem,omitempty"`
	InputRejected bool   `json:"input_rejected,omitempty"`
}

// QueryLeader returns the leader's report, or nil if this node leads or gets no answer.
func (n *Node) QueryLeader(ctx context.Context, q TaskQuery) *TaskReport {
	if n.Replica.Historical() || n.Replica.Check() != nil || n.Replica.Raft().Leading() {
		return nil
	}
	res, _, err := n.Peers.requestLeader(ctx, peerRequest{Task: &q})
	if err != nil { // callers fall back on what this node has
		return nil
	}
	return res.Task
}

func (n *Node) reportTask(q *TaskQuery) *TaskReport {
	c := n.Commands().All()[q.Task]
	report := &TaskReport{CommandLine: c.CommandLine, Description: c.Description}
	if n.cfg.DescribeInput != nil {
		report.InputProblem, report.InputRejected = n.cfg.DescribeInput(q.Task, q.Input)
	}
	return report
}
