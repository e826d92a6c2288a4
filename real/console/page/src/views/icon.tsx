const PATHS = {
  logo: "M12 2v7M9.5 9h5l2.5 3.5L12 22l-5-9.5z",
  namespace: "M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0",
  folder: "M3 5h6l2 3h10v11H3z",
  key: "M6 3h8l5 5v13H6zM14 3v5h5",
  next: "m9 6 6 6-6 6",
  back: "m15 6-6 6 6 6",
  add: "M12 5v14M5 12h14",
  refresh: "M20 4v5h-5M20 9a8.5 8.5 0 1 0 0 6",
  search: "M17 10.5a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0M15.5 15.5 21 21",
  settings: "M4 7h16M4 17h16M9 4v6M15 14v6",
  pause: "M9 5v14M15 5v14",
  play: "M7 5v14l12-7z",
  good: "m5 13 4 4L19 7",
  warning: "M12 3 2 20h20zM12 10v4M12 17v.1",
};

export const Icon = ({ name }: { name: keyof typeof PATHS }) => (
  <svg class={`icon icon-${name}`} viewBox="0 0 24 24" aria-hidden="true">
    <path d={PATHS[name]} />
  </svg>
);
