import { graphlib, layout } from "dagre";
import { ReactNode, RefObject, useLayoutEffect, useRef, useState } from "react";
import { dotted } from "../data/text";

export interface Box {
  id: string;
  title: string;
  note: ReactNode;
  to?: string;
  isCurrent?: boolean;
}
export interface Arrow {
  from: string;
  to: string;
  lines: string[];
  /** The label of an ordinary call, such as "allowed". The drawing has only a dot for it, so that the others stand out. */
  usual?: string;
  link?: string;
  isBroken?: boolean;
  /** Whether a denial in audit mode applies to the calls. */
  isAudited?: boolean;
}
interface GraphProps {
  label: string;
  boxes: Box[];
  arrows: Arrow[];
}

const classOf = ({ isBroken, isAudited }: Arrow) => (isBroken ? "broken" : isAudited ? "audited" : "");

const box = { width: 164, height: 52 };
/** A drawing that is too wide shrinks this far, and then scrolls. */
const zoomMin = 0.75;

function useWidth(): [RefObject<HTMLDivElement>, number] {
  const frame = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(Infinity);
  useLayoutEffect(() => {
    const sizes = new ResizeObserver(([{ contentRect }]) => setWidth(contentRect.width));
    if (frame.current) sizes.observe(frame.current);
    return () => sizes.disconnect();
  }, []);
  return [frame, width];
}

/** Boxes and labelled arrows, from left to right. Texts and links are HTML above a drawing of the arrows. */
function Drawing({ label, boxes, arrows }: GraphProps): JSX.Element {
  const [frame, room] = useWidth();
  const graph = new graphlib.Graph({ multigraph: true });
  graph.setGraph({ rankdir: "LR", nodesep: 20, ranksep: 48, marginx: 4, marginy: 8 });
  // The layout keeps nodes in plain objects, where some names are taken.
  const node = (id: string) => `node:${id}`;
  const widths = arrows.map(({ lines }) => Math.min(Math.max(0, ...lines.map((line) => line.length)) * 6.8 + 12, 200));
  for (const { id } of boxes) graph.setNode(node(id), { ...box });
  arrows.forEach(({ from, to, lines }, place) =>
    graph.setEdge(
      node(from),
      node(to),
      { width: widths[place], height: 18 * lines.length + 6, labelpos: "c" },
      String(place),
    ),
  );
  layout(graph);
  const { width, height } = graph.graph();
  const middles = arrows.map(({ from, to }, place) => graph.edge(node(from), node(to), String(place)));
  const titles = new Map(boxes.map(({ id, title }) => [id, title]));
  const curve = (x0: number, y0: number, x1: number, y1: number) =>
    `C${(x0 + x1) / 2},${y0} ${(x0 + x1) / 2},${y1} ${x1},${y1}`;
  return (
    <div
      ref={frame}
      className={arrows.length ? "graph wide-only" : "graph"}
      role="group"
      aria-label={label}
      tabIndex={0}
    >
      <div style={{ width, height, zoom: Math.max(Math.min((room - 1) / width, 1), zoomMin) }}>
        <svg width={width} height={height} aria-hidden>
          {arrows.map(({ from, to }, place) => {
            const [start, middle, end] = [graph.node(node(from)), middles[place], graph.node(node(to))];
            const [x0, x1, x2, x3] = [
              start.x + box.width / 2,
              middle.x - widths[place] / 2,
              middle.x + widths[place] / 2,
              end.x - box.width / 2 - 8,
            ];
            return (
              <g key={place} className={classOf(arrows[place])}>
                <path
                  d={`M${x0},${start.y}${curve(x0, start.y, x1, middle.y)}H${x2}${curve(x2, middle.y, x3, end.y)}`}
                />
                <polygon points={`${x3},${end.y - 4} ${x3 + 7},${end.y} ${x3},${end.y + 4}`} />
              </g>
            );
          })}
        </svg>
        {boxes.map(({ id, title, note, to, isCurrent }) => (
          <a
            key={id}
            className={isCurrent ? "box current" : "box"}
            href={to}
            title={title}
            style={{ ...box, left: graph.node(node(id)).x, top: graph.node(node(id)).y }}
          >
            <strong className="clipped">{title}</strong>
            <span className="muted clipped">{note}</span>
          </a>
        ))}
        {arrows.map(
          ({ from, to, lines, usual, link }, place) =>
            (usual || lines.length > 0) && (
              <a
                key={place}
                className={`label ${lines.length ? classOf(arrows[place]) : "plain"}`}
                href={link}
                title={[usual, ...lines].filter(Boolean).join("\n")}
                aria-label={lines.length ? undefined : `${titles.get(from)} → ${titles.get(to)}: ${usual}`}
                style={{ left: middles[place].x, top: middles[place].y, maxWidth: Math.max(widths[place] + 8, 24) }}
              >
                {lines.map((line, place) => (
                  <span key={place} className="clipped">
                    {line}
                  </span>
                ))}
              </a>
            ),
        )}
      </div>
    </div>
  );
}

/** A drawing, or on a phone a row for each arrow. */
export function Graph({ label, boxes, arrows }: GraphProps): JSX.Element {
  const ends = new Map(
    boxes.map(({ id, title, note, to }) => [
      id,
      <a key={id} href={to}>
        <strong>{title}</strong>
        <p className="muted">{note}</p>
      </a>,
    ]),
  );
  return (
    <>
      <Drawing label={label} boxes={boxes} arrows={arrows} />
      <ul className="checks arrows narrow-only" aria-label={label}>
        {arrows.map(({ from, to, lines, usual, link }, place) => (
          <li key={place}>
            <div className="bar">
              {ends.get(from)}
              <span>→</span>
              {ends.get(to)}
            </div>
            <a href={link} className={classOf(arrows[place])}>
              {dotted(usual, ...lines)}
            </a>
          </li>
        ))}
      </ul>
    </>
  );
}
