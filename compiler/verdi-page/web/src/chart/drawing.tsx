// The lines of a sequence chart: lifelines, events, and the arrows of packets.

import type { Arrow, Layout, Point } from './layout.ts';

const DOT_PX = 4;
/** How far the handles of the arrow from a node to itself leave the lifeline. */
const BULGE_PX = 13;
/** The height within which an arrow turns into a gap between lanes. */
const BEND_PX = 16;

/** The direction in which an arrow leaves its start, and the one in which it reaches its end. Their lengths are those of Bézier handles. */
function handles({ from, to, gap_x }: Arrow): [Point, Point] {
  if (gap_x !== null)
    return [
      { x: gap_x - from.x, y: BEND_PX },
      { x: to.x - gap_x, y: BEND_PX },
    ];
  const [x, y] = [(to.x - from.x) / 3, (to.y - from.y) / 3];
  return x === 0
    ? [
        { x: -BULGE_PX, y },
        { x: BULGE_PX, y },
      ]
    : [
        { x, y },
        { x, y },
      ];
}

/** The outline of an arrow, with its head or, for a lost packet, a cross. */
function outline(arrow: Arrow): { shaft: string; head: string } {
  const { from, to, fate } = arrow;
  const [leaving, arriving] = handles(arrow);
  const angle = Math.atan2(arriving.y, arriving.x);
  const back = ({ x, y }: Point, length: number, turn = 0): Point => ({
    x: x - length * Math.cos(angle + turn),
    y: y - length * Math.sin(angle + turn),
  });
  const at = ({ x, y }: Point) => `${x.toFixed(1)},${y.toFixed(1)}`;
  const tip = fate === 'delivered' ? back(to, DOT_PX + 1) : to;
  return {
    shaft: `M${at(from)}C${at({ x: from.x + leaving.x, y: from.y + leaving.y })} ${at({ x: to.x - arriving.x, y: to.y - arriving.y })} ${at(tip)}`,
    head:
      fate === 'lost'
        ? `M${at(to)}m-4,-4l8,8m0,-8l-8,8`
        : `M${at(back(tip, 7, 0.45))}L${at(tip)}L${at(back(tip, 7, -0.45))}`,
  };
}

/** `cursor` is the last row that has happened. Later parts are faint, and the arrows that begin or end there are bold. */
export function Drawing({
  layout: { height, lanes, bars, labels_left, rows, arrows },
  cursor,
}: {
  layout: Layout;
  cursor: number;
}) {
  const tense = (first: number, last: number) =>
    first === cursor || last === cursor ? 'present' : first > cursor ? 'future' : '';
  return (
    <svg width={labels_left} height={height} aria-hidden="true">
      <path class="lifelines" d={lanes.map((x) => `M${x},0V${height}`).join('')} />
      {bars.map(({ x, top, bottom }, at) => (
        <path key={at} class="lifetime" d={`M${x},${top}V${bottom}`} />
      ))}
      <path
        class="leaders"
        d={rows
          .map(({ point, hasDot }) => (hasDot ? `M${point.x},${point.y}H${labels_left - 4}` : ''))
          .join('')}
      />
      {arrows.map((arrow, at) => {
        const { shaft, head } = outline(arrow);
        return (
          <g
            key={at}
            class={`flight ${arrow.fate} ${arrow.isCopy ? 'copy' : ''} ${arrow.isAnswer ? 'answer' : ''} ${tense(arrow.sent, arrow.ended)}`}
          >
            <path class="shaft" d={shaft} />
            <path d={head} />
          </g>
        );
      })}
      {rows.map(({ step, point, hasDot }, at) =>
        hasDot ? (
          <circle key={at} class={`${step?.event} ${tense(at, at)}`} cx={point.x} cy={point.y} r={DOT_PX} />
        ) : null,
      )}
    </svg>
  );
}
