// What /rum/api/usage answers, for eng/typecheck.sh. A test compares the names with those of Rum.Silo.Usage.

interface UsageReport {
  names: boolean; memory: MemoryParts; tenants: TenantUsage[]; other_tenants: Remainder;
  programs: ProgramUsage[]; other_programs: Remainder; data: DataUsage[]; other_data: Remainder;
  largest_unused: DataUsage | null; detail: ProgramDetail | null; events: UsageEvent[]; affected: Impact[] | null;
}

interface Impact { health: string; programs: number; data: number; text: string }

interface MapUsage { entries: number; complete: boolean; hits: number; misses: number }

interface MemoryParts {
  capacity_bytes: number; allocated_bytes: number; sparse_bytes: number;
  program_bytes: number; data_bytes: number; other_bytes: number;
}

interface Remainder { count: number; bytes: number }

interface TenantUsage {
  name: string; program_bytes: number; data_bytes: number;
  quota_bytes: number | null; quota_used_bytes: number | null; bytes: number;
}

interface ProgramUsage {
  name: string; label: string; host: string; user: string; tenant: string; session: string;
  bytes: number; open_bytes: number; silent_seconds: number; paging: PagingUsage | null;
  state: string; freed_in_seconds: number | null; watched_by: string; grain_silo: string; health: string;
}

interface PagingUsage {
  local_bytes: number; local_limit_bytes: number; transport: string; faults_per_second: number;
  read_bytes_per_second: number; written_bytes_per_second: number; fault_p50_ns: number; fault_p99_ns: number;
  wait_percent: number; faults_with_half_more: number; faults_with_twice: number; needs_memory: boolean; advice: string;
}

interface DataUsage {
  name: string; kind: string; tenant: string; segment: string; key: string; bytes: number; size_bytes: number;
  copies: number; created_time_ms: number; open_in: string; sessions: number;
  health: string; segments: string[]; map: MapUsage | null; versions: number; superseded_bytes: number;
}

interface ProgramDetail { program: ProgramUsage; history: PagingPoint[]; segments: AnonymousUsage[] }

interface PagingPoint { second: number; faults_per_second: number; wait_percent: number }

interface AnonymousUsage { segment: string; size_bytes: number }

interface UsageEvent { number: number; at_ms: number; kind: string; text: string }
