"""No value of a repeated flag of `consul watch` is lost without a word."""
import json


def test_a_watch_of_health_has_every_named_service_and_other_types_name_the_one_that_counts(start_agent):
    agent = start_agent()
    for name in "abc":
        agent.put("/v1/catalog/register", {"Node": "n", "Address": "192.0.2.1", "Service": {"Service": name}})
    for flags, services in (["-service=a", "-service=b"], ["a", "b"]), (["-service=c"], ["c"]), ([], ["a", "b", "c", "consul"]):
        assert sorted(it["Service"]["Service"] for it in json.loads(agent.cli("watch", "-type=health", *flags).stdout)) == services
    result = agent.cli("watch", "-type=service", "-service=a", "-service=b")
    assert [it["Service"]["Service"] for it in json.loads(result.stdout)] == ["b"]
    assert 'Only the service "b" is watched' in result.stderr
