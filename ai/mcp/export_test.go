package mcp

var BridgeTo = bridge

var ServerOf = serverFor

type Bearer = bearerTransport
