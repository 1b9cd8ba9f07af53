"""A stateful firewall that forgets silent TCP connections, and then drops their packets without telling either end."""
import subprocess

from .namespaces import is_in_own_network
from .process import Command
from .programs import Missing, program

# Seconds. Agents probe a silent connection every 15, and the kernel's timers may be two late.
SHORTEST_MEMORY = 18


class ForgetfulFirewall:
    def __init__(self, seconds: int, interface: str = "lo", wrapper: Command = ()) -> None:
        """Begins to remember connections, each for `seconds` after its last packet. `wrapper` enters another namespace."""
        if not wrapper and not is_in_own_network():
            raise Missing("a firewall needs a network namespace of its own")
        self._interface = interface
        self._wrapper = wrapper
        self._nft(f"""
            table ip forgetful {{
              ct timeout silence {{ protocol tcp; l3proto ip; policy = {{ established: {seconds} }}; }}
              chain arriving {{ type filter hook prerouting priority 0; ct timeout set "silence"; }}
              chain leaving {{ type filter hook output priority 0; ct timeout set "silence"; }}
              chain input {{ type filter hook input priority 0; }}
            }}
        """)

    def enforce(self) -> None:
        """Until now it has taken up connections that it did not know."""
        self._nft(f"add rule ip forgetful input iifname {self._interface} tcp flags & (syn | ack) != syn ct state new, invalid drop")

    def remove(self) -> None:
        self._nft("delete table ip forgetful")

    def _nft(self, rules: str) -> None:
        subprocess.run([*self._wrapper, program("nft", "Debian: nftables"), "-f", "-"], input=rules, text=True, check=True)
