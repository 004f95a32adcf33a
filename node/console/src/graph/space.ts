// Records which parts of a canvas are in use, as a raster, so that words can look for a free place.

const CELL = 3;

/** A rectangle around its middle, in pixels. The angle is that of its width. */
export interface Box {
  x: number;
  y: number;
  width: number;
  height: number;
  angle: number;
}

/** What it costs to write over a cell. Nothing is written over one that is `taken`. */
export const COST = { line: 1, wanted: 3, arrowhead: 12, taken: 255 };

export class Space {
  private readonly columns: number;
  private readonly rows: number;
  private readonly cells: Uint8Array;
  private readonly shift: [number, number];

  /** The raster moves with the origin of the graph. Otherwise words would jump while the user pans. */
  constructor(width: number, height: number, origin: { x: number; y: number }) {
    [this.columns, this.rows] = [Math.ceil(width / CELL), Math.ceil(height / CELL)];
    this.cells = new Uint8Array(this.columns * this.rows);
    this.shift = [origin.x % CELL, origin.y % CELL];
  }

  mark(box: Box, cost: number) {
    this.visit(box, (cell) => {
      if (cell >= 0 && this.cells[cell] < cost) this.cells[cell] = cost;
      return true;
    });
  }

  /** Gives infinity where a part of the box is taken or lies off the canvas. */
  costOf(box: Box): number {
    let sum = 0;
    const isFree = this.visit(box, (cell) => {
      const cost = cell < 0 ? COST.taken : this.cells[cell];
      sum += cost;
      return cost !== COST.taken;
    });
    return isFree ? sum : Infinity;
  }

  /** Visits the cells of a box while `each` gives true, and says whether it got through. Cells off the canvas are -1. */
  private visit({ x, y, width, height, angle }: Box, each: (cell: number) => boolean): boolean {
    const [cos, sin] = [Math.cos(angle), Math.sin(angle)];
    const [steps, lanes] = [Math.ceil(width / CELL), Math.ceil(height / CELL)];
    for (let step = 0; step < steps; step++) {
      const along = ((step + 0.5) / steps - 0.5) * width;
      for (let lane = 0; lane < lanes; lane++) {
        const across = ((lane + 0.5) / lanes - 0.5) * height;
        const column = Math.floor((x - this.shift[0] + along * cos - across * sin) / CELL);
        const row = Math.floor((y - this.shift[1] + along * sin + across * cos) / CELL);
        // The raster is shifted and rounded up, so its outermost cells may lie beyond the canvas.
        const isOnCanvas = column >= 1 && column < this.columns - 2 && row >= 1 && row < this.rows - 2;
        if (!each(isOnCanvas ? row * this.columns + column : -1)) return false;
      }
    }
    return true;
  }
}
