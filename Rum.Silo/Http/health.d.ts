// What /rum/api/health and /rum/api/placement answer. A test compares the names with those of Rum.Silo.Reporting.

interface ClusterHealth {
  level: string; summary: string; problems: string[]; failures: string[]; warnings: string[]; silos: SiloHealth[];
  returns: string[]; returned_time_ms: number;
}

interface SiloHealth {
  id: number; name: string; condition: string; detail: string; shards_left: number;
  offered_bytes: number; charged_bytes: number;
}

interface RingPicture {
  primaries: number[]; silos: RingShare[]; marks: RingMark[]; extents: number; lost_extents: number;
}

interface RingShare { id: number; name: string; shards: number; extents: number }

interface RingMark { position: number | null; silos: number[] }
