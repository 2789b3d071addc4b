// The console serves uPlot's module as uplot/uplot.js. "rootDirs" in tsconfig.json leads that import here.
export { default } from 'uplot';
