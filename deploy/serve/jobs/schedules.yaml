schedules:
  - {id: hello, task: hello, cron: "*/5 * * * *"}
