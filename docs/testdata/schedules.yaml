owner: mailer
prune: true # delete schedules removed from this file
schedules:
  - id: digest
    cron: "0 9 * * MON-FRI"
    zone: Asia/Shanghai
    task: email.send
    input: {To: team@example.com}
