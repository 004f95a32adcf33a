// What the layout and the painting must agree on. The worker imports it, so it imports nothing.

/** Up to here most words of a graph can be read at once, so its nodes are spread evenly over the canvas. */
export const FEW_NODES = 120;
