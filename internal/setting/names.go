package setting

// The settings that "escapement serve" leaves to the library to validate.
var (
	ClusterBind          = Name{"Bind", "CLUSTER_ADDR"}
	ClusterAdvertise     = Name{"Advertise", "CLUSTER_ADVERTISE"}
	ClusterPeers         = Name{"Peers", "CLUSTER_PEERS"}
	ClusterJoin          = Name{"Join", "CLUSTER_JOIN"}
	ClusterObserver      = Name{"an Observer", "CLUSTER_OBSERVER"}
	ClusterSecret        = Name{"Secret", "CLUSTER_SECRET"}
	ClusterCredentials   = Name{"Secret or TLS", "CLUSTER_SECRET"} // only Go can set TLS
	ClusterAcceptSecrets = Name{"AcceptSecrets", "CLUSTER_ACCEPT_SECRETS"}

	AutoRestore    = Name{"WithAutoRestore", "RESTORE_IF_EMPTY"}
	LocalBackups   = Name{"local backups", "BACKUP_DIR"}
	OffsiteBackups = Name{"off-site backups", "BACKUP_URL"}
	BackupInterval = Name{"backups: interval", "BACKUP_INTERVAL"}
	BackupKeep     = Name{"backups: keep", "BACKUP_KEEP"}
	BackupKeys     = Name{"WithBackupKeys", "BACKUP_KEYS"}

	WebhookURL        = Name{"WithWebhook: URL", "WEBHOOK_URL"}
	SlackWebhookURL   = Name{"WithWebhook: URL", "SLACK_WEBHOOK_URL"}
	WebhookFormat     = Name{"WithWebhook: Format", "WEBHOOK_FORMAT"}
	WebhookSigningKey = Name{"WithWebhook: SigningKey", "WEBHOOK_SIGNING_KEY"}

	Hub = Name{"remote.WithHub", "HUB"}
)
