# Homebrew looks for this folder in a repository that is tapped: docs/start/installing.md.
# Nobody has run this formula yet.
class Proconsul < Formula
  desc "Service discovery, configuration and service mesh, compatible with Consul"
  license "Apache-2.0"
  # The tap is a clone of the sources.
  head "file://#{File.expand_path("..", __dir__)}", using: :git, branch: "main"

  depends_on xcode: ["26.0", :build]
  depends_on "libyaml"
  depends_on macos: :sequoia

  conflicts_with "consul", because: "both install a `consul` program"

  def install
    ENV["PROCONSUL_AGENT"] = "1"
    yaml = Formula["libyaml"]
    system ".ci/record-commit"
    system "swift", "build", "--disable-sandbox", "--configuration", "release", "--product", "proconsul",
           "-Xcc", "-I#{yaml.opt_include}", "-Xlinker", "-L#{yaml.opt_lib}"
    bin.install ".build/release/proconsul"
    bin.install_symlink "proconsul" => "consul"
    (etc/"consul.d").mkpath
  end

  service do
    run [opt_bin/"proconsul", "agent", "-dev", "-bind=127.0.0.1", "-config-dir=#{etc}/consul.d"]
    keep_alive successful_exit: false
    working_dir var
    log_path var/"log/consul.log"
    error_log_path var/"log/consul.log"
  end

  test do
    (testpath/"agent.hcl").write "data_dir = \"#{testpath}\"\nbind_addr = \"127.0.0.1\"\n"
    assert_match "valid", shell_output("#{bin}/consul validate #{testpath}/agent.hcl")
  end
end
