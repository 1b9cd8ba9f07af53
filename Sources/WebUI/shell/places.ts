import { hasNamespaces } from "../data/agent";
import { Access } from "../views/access/Access";
import { Cluster } from "../views/cluster/Cluster";
import { Sessions } from "../views/cluster/Sessions";
import { ConfigEntries } from "../views/config/ConfigEntries";
import { Intentions } from "../views/intentions/Intentions";
import { Keys } from "../views/keys/Keys";
import { Mesh } from "../views/mesh/Mesh";
import { Namespaces, Partitions } from "../views/namespaces/Namespaces";
import { Nodes } from "../views/nodes/Nodes";
import { Overview } from "../views/overview/Overview";
import { Peers } from "../views/peers/Peers";
import { Search } from "../views/Search";
import { Services } from "../views/services/Services";

interface Place {
  path: string;
  title: string;
  /** What follows `g` on the keyboard. */
  key: string;
  /** Whether the page with this rest of the path can show all namespaces at once. */
  spansNamespaces?(path: string[]): boolean;
  /** Gets the rest of the path. */
  View: (props: { path: string[] }) => JSX.Element;
}

const isList = ([first]: string[]) => !first;
const always = () => true;

export const places: Place[] = [
  { path: "overview", title: "Overview", key: "o", View: Overview },
  { path: "services", title: "Services", key: "s", View: Services, spansNamespaces: isList },
  { path: "nodes", title: "Nodes", key: "n", View: Nodes },
  { path: "kv", title: "Keys", key: "k", View: Keys },
  { path: "mesh", title: "Mesh", key: "t", View: Mesh },
  { path: "intentions", title: "Intentions", key: "i", View: Intentions, spansNamespaces: isList },
  { path: "acls", title: "Access", key: "a", View: Access },
  { path: "config", title: "Config", key: "c", View: ConfigEntries },
  { path: "sessions", title: "Sessions", key: "l", View: Sessions },
  { path: "peers", title: "Peers", key: "p", View: Peers },
  ...(hasNamespaces
    ? [
        { path: "namespaces", title: "Namespaces", key: "e", View: Namespaces, spansNamespaces: always },
        { path: "partitions", title: "Partitions", key: "r", View: Partitions, spansNamespaces: always },
      ]
    : []),
  { path: "cluster", title: "Cluster", key: "m", View: Cluster, spansNamespaces: always },
  { path: "search", title: "Search", key: "f", View: Search },
];
