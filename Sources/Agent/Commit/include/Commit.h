const char *_Nonnull proconsul_commit_revision(void);
const char *_Nonnull proconsul_commit_date(void);
