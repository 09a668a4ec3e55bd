package format

// Level 3 is unreleased. Declare each of its changes as a constant of type [Gate]
// with the value 3, and describe the old and the new behavior in its comment.
