// Numbers, sizes and times as people read them; units as `weir status` has them.
const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const clock = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit', second: '2-digit' });
const hour = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' });
const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' });
const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

export const count = number => whole.format(number);

export const many = (number, one, more = `${one}s`) => `${count(number)} ${number === 1 ? one : more}`;

export function bytes(number) {
  let power = 0;
  for (; number >= 1024 && power < units.length - 1; power++) number /= 1024;
  return `${number.toFixed(power > 0 && number < 10 ? 1 : 0)} ${units[power]}`;
}

export const rate = number => `${bytes(number)}/s`;

export const share = part => (part > 0 && part < 0.01 ? '< 1 %'
  : part > 0.99 && part < 1 ? '> 99 %' : `${Math.round(part * 100)} %`);

export function duration(seconds) {
  if (seconds < 1) return 'under 1 s';
  if (seconds < 60) return `${Math.floor(seconds)} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86400) return `${Math.floor(seconds / 3600)} h ${Math.floor(seconds % 3600 / 60)} min`;
  return `${Math.floor(seconds / 86400)} d ${Math.floor(seconds % 86400 / 3600)} h`;
}

export const ago = time => `${duration(Math.max(0, (Date.now() - new Date(time)) / 1000))} ago`;

/** Today's times without the day. */
export function moment(time) {
  const date = new Date(time);
  return (date.toDateString() === new Date().toDateString() ? clock : day).format(date);
}

/** The hour that began then. */
export const hourOf = time => hour.format(new Date(time));

/** With date, milliseconds and offset, for what is compared. It is local, like all times in the web UI. */
export function exactly(time) {
  const date = new Date(time);
  const offset = -date.getTimezoneOffset() * 60_000;
  const local = new Date(date.getTime() + offset).toISOString().replace('T', ' ').replace('Z', ' UTC');
  return offset === 0 ? local : `${local}${offset > 0 ? '+' : '-'}${new Date(Math.abs(offset)).toJSON().slice(11, 16)}`;
}

/** A node does not know the reader's time zone, so the notes of a search have their times in UTC. */
export const withLocalTimes = note =>
  note.replace(/(\d{4}-\d\d-\d\d) (\d\d:\d\d) UTC/g, (_, date, time) => exactly(`${date}T${time}Z`).slice(0, 16));

/** Nanoseconds since the Unix epoch, as text. */
export const nanoseconds = text => new Date(Number(text.slice(0, -6)));
