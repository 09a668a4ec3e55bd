package alerting

import (
	"time"

	"github.com/escapement-go/scheduler"
)

// An Alert requires an operator's attention. console.Alert is its public form, and documents
// the fields. Incidents store it as JSON.
type Alert struct {
	Kind    string    `json:"kind"`
	Level   string    `json:"level"`
	Since   time.Time `json:"since,omitzero"`
	Title   string    `json:"title"`
	Text    string    `json:"text,omitempty"`
	Proof   string    `json:"proof,omitempty"`
	Values  About     `json:"values"`
	Message *Message  `json:"message,omitempty"`
}

// A Message is the structure of an alert's Text; see console.Message.
type Message struct {
	Text  string    `json:"text"`
	ID    string    `json:"id,omitempty"`
	Parts []Message `json:"parts,omitempty"`
}

// About holds the details of an alert. It must stay convertible to console.About.
type About struct {
	Task      string          `json:"task,omitempty"`
	Queue     string          `json:"queue,omitempty"`
	Schedule  string          `json:"schedule,omitempty"`
	Node      string          `json:"node,omitempty"`
	Run       scheduler.RunID `json:"run,omitzero"`
	Cause     string          `json:"cause,omitempty"`
	Signal    string          `json:"signal,omitempty"`
	Outcome   string          `json:"outcome,omitempty"`
	Count     int             `json:"count,omitempty"`
	Failed    int             `json:"failed,omitempty"`
	Retrying  int             `json:"retrying,omitempty"`
	Limit     int             `json:"limit,omitempty"`
	Wait      string          `json:"wait,omitempty"`
	Usual     string          `json:"usual,omitempty"`
	Gate      string          `json:"gate,omitempty"`
	Remedy    string          `json:"remedy,omitempty"`
	Schedules int             `json:"schedules,omitempty"`
	Problem   string          `json:"problem,omitempty"`
	Subject   string          `json:"subject,omitempty"`
	Site      string          `json:"site,omitempty"`
	Sites     *[]string       `json:"sites,omitempty"`
}
