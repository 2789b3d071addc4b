// Finds the markers that cover each other on the screen, such as those of the vans at a depot.

/**
 * Groups points into stacks. A point joins a stack if it is within `reach` of that stack's first point. This takes O(n)
 * time, because a grid cell of that size holds the first points of only a few stacks.
 *
 * @template {{x: number, y: number}} P
 * @param {P[]} points
 * @param {number} reach
 * @returns {P[][]}
 */
export function stacksOf(points, reach) {
    /** @type {Map<number, P[][]>} */
    const grid = new Map();
    /** @type {(column: number, row: number) => number} */
    const cell = (column, row) => column * 0x4000 + row;
    for (const point of points) {
        const [column, row] = [Math.floor(point.x / reach), Math.floor(point.y / reach)];
        /** @param {P[]} stack */
        const isNear = (stack) => Math.hypot(stack[0].x - point.x, stack[0].y - point.y) <= reach;
        let stack;
        for (let index = 0; index < 9 && !stack; index++)
            stack = grid.get(cell(column + (index % 3) - 1, row + Math.floor(index / 3) - 1))?.find(isNear);
        if (stack) stack.push(point);
        else grid.set(cell(column, row), [...(grid.get(cell(column, row)) ?? []), [point]]);
    }
    return [...grid.values()].flat();
}
