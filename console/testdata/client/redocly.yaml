extends: [recommended-strict]
telemetry: "off"
rules:
  operation-4xx-response: "off" # the default response describes all errors
