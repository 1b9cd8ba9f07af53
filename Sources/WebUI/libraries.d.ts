// What the interface uses of libraries for which Debian has no declarations.

declare module "csstype" {
  export type Properties<Length> = Record<string, Length | undefined>;
}

declare module "dagre" {
  interface Point {
    x: number;
    y: number;
  }
  interface Size {
    width: number;
    height: number;
  }

  export namespace graphlib {
    class Graph {
      constructor(options: { multigraph: boolean });
      setGraph(options: { rankdir: string; nodesep: number; ranksep: number; marginx: number; marginy: number }): void;
      setNode(id: string, size: Size): void;
      setEdge(from: string, to: string, label: Size & { labelpos: string }, name: string): void;
      graph(): Size;
      node(id: string): Point;
      edge(from: string, to: string, name: string): Point;
    }
  }
  export function layout(graph: graphlib.Graph): void;
}
