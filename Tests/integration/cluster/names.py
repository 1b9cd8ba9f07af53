"""Questions to an agent's DNS interface."""
import dns.exception
import dns.message
import dns.query
import dns.rdatatype
from harness import Agent, NoAnswer


def resolve(agent: Agent, name: str, kind: str = "A") -> list[str]:
    """The data of the answer's records of one type, sorted."""
    try:
        response = dns.query.udp(dns.message.make_query(name, kind), agent.ip, timeout=5, port=8600)
    except dns.exception.Timeout:
        raise NoAnswer(True, f"from {agent.name} for {name}") from None
    return sorted(str(record) for records in response.answer for record in records if record.rdtype == dns.rdatatype.from_text(kind))
