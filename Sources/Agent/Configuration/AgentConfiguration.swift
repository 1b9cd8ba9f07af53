// ProconsulAgentConfiguration turns configuration sources into the settings of an agent:
//
//     files, directories, -hcl ──HCL──▶ tree ──SettingDecoder──▶ SettingValues ┐
//     -dev, flags ─────────────────────────────────────────────▶ SettingValues ┼ merge ─▶ RuntimeBuilder ─▶ Validation
//     SettingTable (defaults) ─────────────────────────────────▶ SettingValues ┘               │
//                                                                                   RuntimeConfiguration
//
// `SettingTable.all` is the one list of options: names, types, defaults, meaning, whether a reload changes them.
// `ConfigurationLoader` is the entry point for agents and `consul validate`; `ConfigurationChanges` lists what a reload
// changes.
//
// The module owns the options and their validation, not their use: no sockets, no timers, no logging. It accesses the host (name,
// interfaces, files) only through `HostEnvironment`.
