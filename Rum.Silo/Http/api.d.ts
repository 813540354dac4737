// What /rum/api answers, for the type check of Page/rum.js (eng/typecheck.sh). The names are those of Rum.Silo.Reporting; a test compares them.

interface ShardsReport { ring: number; served: number; unassigned: number; lost: number; learning: number; incomplete: number }

interface SiloReport {
  id: number; name: string; state: string; incarnation: string; endpoint: string; http: string; shared_memory: string; host_id: string; mac: string; label: string; council: boolean;
  capacity_bytes: number; charged_bytes: number; to_drop_bytes: number; shards: number; shards_in_use: number; silent_seconds: number; shards_learning: number; shards_alone: number; used_bytes: number | null; security: string | null; version: string | null; sparse_bytes: number;
  offered_bytes: number; limited_by: string | null; shrink_stuck: boolean; slow_ms: number;
  dpdk_links_down: number; dpdk_fallbacks: number; plane: SiloPlaneReport | null;
}
interface SiloPlaneReport { name: string; clustering: string; orleans_silos: number; trouble: string }
interface PlaneReport { name: string; clustering: string; recorded: boolean }

interface SeatReport { seat: string; silo: number; endpoint: string; role: string; answered_ms: number; behind: number; trouble: string }

interface ClusterReport {
  cluster_id: string; generation: number; decree: number; shards: ShardsReport; copies: number; sessions: number; segments: number; capacity_bytes: number; charged_bytes: number;
  survivable: string; silos: SiloReport[]; council: SeatReport[]; snapshot: object | null; last_snapshot: object | null; across_racks: boolean; tenants: TenantReport[];
  copies_obstacle: string | undefined; root_keys: number; old_key_users: string[]; warnings: string[]; recovery: object | null;
  plane: PlaneReport | null;
}

interface QuotaReport { bytes: number | null; sessions: number | null; segments: number | null }

interface TenantReport { tenant: string; limits: QuotaReport; used: QuotaReport }

interface TimesReport { from_ns: number; to_ns: number; count: number }

interface EventReport { number: number; at_ms: number; decree: number; kind: string; text: string }

interface LiveReport { silo: number; missing: string; at_ms: number; pages: number; resident_bytes: number; pages_read: number; pages_written: number; service: TimesReport[] }

interface OverviewReport {
  here: string; at_ms: number; view_decree: number; cluster: ClusterReport; live: LiveReport[]; events: EventReport[]; events_missing: string; problems: string[]; snapshot_notes: string[];
}
