# packaging/rpm/build defines the macros that begin with proconsul_.

# The files are ready to ship. Stripping the binary would take the names out of its crash reports.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
# SHA-256, which a machine in FIPS mode demands.
%global _binary_filedigest_algorithm 8

# Where the scripts leave notes for each other. The last one removes them.
%global notes /var/lib/rpm-state/proconsul

Name: proconsul
Version: %{proconsul_version}
Release: 1
Summary: %{proconsul_summary}
License: Apache-2.0
Packager: %{proconsul_maintainer}
AutoReqProv: no
Requires(pre): /usr/sbin/groupadd /usr/sbin/useradd coreutils findutils
Requires: grep sed
Recommends: ca-certificates
Provides: consul
Conflicts: consul
# Every version of it, since they have no epoch.
Obsoletes: consul < 1:0

%description
%{proconsul_description}

%install
cp -a '%{proconsul_stage}/usr' '%{buildroot}'

%files
/usr/bin/*
/usr/lib/proconsul
/usr/lib/systemd/system/*
/usr/share/bash-completion/completions/*
/usr/share/doc/proconsul
/usr/share/fish/vendor_completions.d/*
/usr/share/man/man1/*
/usr/share/proconsul
# Consul's package owns these two. When it goes, rpm deletes or renames them unless another package claims them.
%ghost %config(noreplace) %attr(0644, root, root) /etc/consul.d/consul.hcl
%ghost %config(noreplace) %attr(0644, root, root) /etc/consul.d/consul.env

%pre
set -e
%include %{proconsul_functions}
occasion=upgrade
if [ "$1" = 1 ]; then
  occasion=new
  [ ! -e /usr/bin/consul ] || occasion=replacing
fi
create_user
# An older rpm would create /etc/consul.d for the two files above, and let everybody read it.
[ $occasion = upgrade ] || create_directories
rm -rf %{notes}
mkdir -p %{notes}
echo $occasion > %{notes}/occasion
if [ $occasion = replacing ] && systemctl --quiet is-enabled consul.service 2> /dev/null; then touch %{notes}/enabled; fi

%posttrans
%include %{proconsul_functions}
# Only now has Consul's package gone. It may have disabled the unit, and taken empty directories along.
occasion=$(cat %{notes}/occasion)
if [ "$occasion" != upgrade ]; then
  create_directories
  create_configuration || true
fi
reload_units
[ ! -e %{notes}/enabled ] || systemctl --quiet enable consul.service
rm -rf %{notes}
say_next_step "$occasion"

%preun
%include %{proconsul_functions}
[ "$1" != 0 ] || stop_agent

%postun
%include %{proconsul_functions}
[ "$1" != 0 ] || disable_absent_unit
reload_units
