# Code generated from workers.proto by go generate. DO NOT EDIT.

import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))


_pool.AddSerializedFile(base64.b64decode(
    "Cg13b3JrZXJzLnByb3RvEg1lc2NhcGVtZW50LnYxIkgKEkFwcGVuZEl0ZW1zUmVxdWVzdBIYCgdzZXNz"
    "aW9uGAEgASgEUgdzZXNzaW9uEhgKB2NvbW1hbmQYAiABKAxSB2NvbW1hbmQiKwoTQXBwZW5kSXRlbXNS"
    "ZXNwb25zZRIUCgVjb2RlcxgBIAMoDVIFY29kZXMiUQoRUmVhZFN0cmVhbVJlcXVlc3QSEAoDcnVuGAEg"
    "ASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIWCgZvZmZzZXQYAyABKANSBm9mZnNldCJbChJSZWFk"
    "U3RyZWFtUmVzcG9uc2USLwoFaXRlbXMYASADKAsyGS5lc2NhcGVtZW50LnYxLlN0cmVhbUl0ZW1SBWl0"
    "ZW1zEhQKBWVuZGVkGAIgASgIUgVlbmRlZCJiCgpTdHJlYW1JdGVtEhAKA3J1bhgBIAEoDFIDcnVuEhIK"
    "BHN0ZXAYAiABKAlSBHN0ZXASGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIUCgV2YWx1ZRgEIAEoDFIF"
    "dmFsdWUiuwUKC09wZW5SZXF1ZXN0EhIKBG5hbWUYASABKAlSBG5hbWUSFAoFdGFza3MYAiADKAlSBXRh"
    "c2tzEhQKBXNsb3RzGAMgASgNUgVzbG90cxIYCgdwcm9jZXNzGAQgASgGUgdwcm9jZXNzEhIKBGxhc3QY"
    "BSABKARSBGxhc3QSGgoIcGF0aWVuY2UYBiABKANSCHBhdGllbmNlEhAKA2FwcBgHIAEoCVIDYXBwEh4K"
    "CmdlbmVyYXRpb24YCCABKARSCmdlbmVyYXRpb24SFgoGcXVldWVzGAkgAygJUgZxdWV1ZXMSFAoFbGV2"
    "ZWwYCiABKA1SBWxldmVsEj4KBmxhYmVscxgLIAMoCzImLmVzY2FwZW1lbnQudjEuT3BlblJlcXVlc3Qu"
    "TGFiZWxzRW50cnlSBmxhYmVscxJHCglyZXNvdXJjZXMYDCADKAsyKS5lc2NhcGVtZW50LnYxLk9wZW5S"
    "ZXF1ZXN0LlJlc291cmNlc0VudHJ5UglyZXNvdXJjZXMSFAoFcGFja3MYDSABKAhSBXBhY2tzEkQKCGRl"
    "ZmF1bHRzGB4gAygLMiguZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5EZWZhdWx0c0VudHJ5UghkZWZh"
    "dWx0cxInCg9kZWZhdWx0X3JlY29yZHMYHyABKAxSDmRlZmF1bHRSZWNvcmRzGjkKC0xhYmVsc0VudHJ5"
    "EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEaPAoOUmVzb3VyY2VzRW50"
    "cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKA1SBXZhbHVlOgI4ARo7Cg1EZWZhdWx0c0Vu"
    "dHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEicgoMT3BlblJlc3Bv"
    "bnNlEhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SHwoLbWF4X3BheWxvYWQYAiABKA1SCm1heFBheWxv"
    "YWQSJwoPZGVmYXVsdHNfc3RvcmVkGB4gASgIUg5kZWZhdWx0c1N0b3JlZCLhAQoSU2V0RGVmYXVsdHNS"
    "ZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SSwoIZGVmYXVsdHMYAiADKAsyLy5lc2NhcGVt"
    "ZW50LnYxLlNldERlZmF1bHRzUmVxdWVzdC5EZWZhdWx0c0VudHJ5UghkZWZhdWx0cxInCg9kZWZhdWx0"
    "X3JlY29yZHMYAyABKAxSDmRlZmF1bHRSZWNvcmRzGjsKDURlZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJ"
    "UgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASIVChNTZXREZWZhdWx0c1Jlc3BvbnNlIsICCg5E"
    "ZWNsYXJlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEjEKBWZpbGVzGAIgAygLMhsuZXNj"
    "YXBlbWVudC52MS5TY2hlZHVsZUZpbGVSBWZpbGVzEjsKCXNjaGVkdWxlcxgDIAMoCzIdLmVzY2FwZW1l"
    "bnQudjEuU2NoZWR1bGVSZWNvcmRSCXNjaGVkdWxlcxJBCgZxdWV1ZXMYBCADKAsyKS5lc2NhcGVtZW50"
    "LnYxLkRlY2xhcmVSZXF1ZXN0LlF1ZXVlc0VudHJ5UgZxdWV1ZXMSFAoFcHJ1bmUYBSABKAhSBXBydW5l"
    "EhIKBHpvbmUYBiABKAlSBHpvbmUaOQoLUXVldWVzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFs"
    "dWUYAiABKAlSBXZhbHVlOgI4ASI2CgxTY2hlZHVsZUZpbGUSEgoEbmFtZRgBIAEoCVIEbmFtZRISCgRk"
    "YXRhGAIgASgMUgRkYXRhIkMKDlNjaGVkdWxlUmVjb3JkEhgKB2NvbW1hbmQYASABKAxSB2NvbW1hbmQS"
    "FwoHYnlfbmFtZRgCIAEoDVIGYnlOYW1lIkcKD0RlY2xhcmVSZXNwb25zZRIaCgh3YXJuaW5ncxgBIAMo"
    "CVIId2FybmluZ3MSGAoHcGVuZGluZxgCIAEoCVIHcGVuZGluZyLTAQoKRnJvbVdvcmtlchIvCgZhdHRh"
    "Y2gYASABKAsyFS5lc2NhcGVtZW50LnYxLkF0dGFjaEgAUgZhdHRhY2gSLwoGY3JlZGl0GAIgASgLMhUu"
    "ZXNjYXBlbWVudC52MS5DcmVkaXRIAFIGY3JlZGl0EikKBHBpbmcYAyABKAsyEy5lc2NhcGVtZW50LnYx"
    "LlBpbmdIAFIEcGluZxIvCgZyZXRpcmUYBCABKAsyFS5lc2NhcGVtZW50LnYxLlJldGlyZUgAUgZyZXRp"
    "cmVCBwoFZnJhbWUi+AIKCkZyb21MZWFkZXISNQoIYXR0YWNoZWQYASABKAsyFy5lc2NhcGVtZW50LnYx"
    "LkF0dGFjaGVkSABSCGF0dGFjaGVkEjIKB3JlZnVzZWQYAiABKAsyFi5lc2NhcGVtZW50LnYxLlJlZnVz"
    "ZWRIAFIHcmVmdXNlZBIvCgZhc3NpZ24YAyABKAsyFS5lc2NhcGVtZW50LnYxLkFzc2lnbkgAUgZhc3Np"
    "Z24SLwoGY2FuY2VsGAQgASgLMhUuZXNjYXBlbWVudC52MS5DYW5jZWxIAFIGY2FuY2VsEikKBHBvbmcY"
    "BSABKAsyEy5lc2NhcGVtZW50LnYxLlBvbmdIAFIEcG9uZxIyCgdyZXRpcmVkGAYgASgLMhYuZXNjYXBl"
    "bWVudC52MS5SZXRpcmVkSABSB3JldGlyZWQSNQoIZnJhZ21lbnQYFCABKAsyFy5lc2NhcGVtZW50LnYx"
    "LkZyYWdtZW50SABSCGZyYWdtZW50QgcKBWZyYW1lIjIKCEZyYWdtZW50EhIKBGRhdGEYASABKAxSBGRh"
    "dGESEgoEbGFzdBgCIAEoCFIEbGFzdCLHAQoGQXR0YWNoEhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24S"
    "EgoEdGVybRgCIAEoBFIEdGVybRItCgZjcmVkaXQYAyABKAsyFS5lc2NhcGVtZW50LnYxLkNyZWRpdFIG"
    "Y3JlZGl0EigKBGhlbGQYBCADKAsyFC5lc2NhcGVtZW50LnYxLkxlYXNlUgRoZWxkEhgKB3JlY29yZHMY"
    "BSABKAhSB3JlY29yZHMSHAoJZnJhZ21lbnRzGBQgASgIUglmcmFnbWVudHMiTAoGQ3JlZGl0EhAKA2Fu"
    "eRgBIAEoDVIDYW55EhoKCGNyaXRpY2FsGAIgASgNUghjcml0aWNhbBIUCgVzbG90cxgDIAEoDVIFc2xv"
    "dHMihQEKBFBpbmcSEgoEc2VudBgBIAEoA1IEc2VudBISCgR3YWxsGAIgASgDUgR3YWxsEicKBHNhaWQY"
    "AyADKAsyEy5lc2NhcGVtZW50LnYxLlNhaWRSBHNhaWQSFAoFcGF1c2UYBCABKANSBXBhdXNlEhYKBmhl"
    "YWx0aBgFIAEoDVIGaGVhbHRoIkwKBFNhaWQSFAoFZmVuY2UYASABKARSBWZlbmNlEhoKCHByb2dyZXNz"
    "GAIgASgBUghwcm9ncmVzcxISCgRub3RlGAMgASgJUgRub3RlIggKBlJldGlyZSJKCghBdHRhY2hlZBIS"
    "CgR0ZXJtGAEgASgEUgR0ZXJtEioKBWVuZGVkGAIgAygLMhQuZXNjYXBlbWVudC52MS5FbmRlZFIFZW5k"
    "ZWQidwoHUmVmdXNlZBIsCgN3aHkYASABKA4yGi5lc2NhcGVtZW50LnYxLlJlZnVzZWQuV2h5UgN3aHki"
    "PgoDV2h5EgsKB1VOS05PV04QABIPCgtOT1RfTEVBRElORxABEg4KCk5PX1NFU1NJT04QAhIJCgVFTkRF"
    "RBADImEKBkFzc2lnbhIOCgJhdBgBIAEoA1ICYXQSLQoEcnVucxgCIAMoCzIZLmVzY2FwZW1lbnQudjEu"
    "QXNzaWdubWVudFIEcnVucxIYCgdyZWNvcmRzGAMgASgMUgdyZWNvcmRzIpEFCgpBc3NpZ25tZW50EhAK"
    "A3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIQCgNkdWUYAyABKANSA2R1ZRISCgR0"
    "YXNrGAQgASgJUgR0YXNrEhQKBWlucHV0GAUgASgMUgVpbnB1dBIYCgdhdHRlbXB0GAYgASgNUgdhdHRl"
    "bXB0EhgKB3RpbWVvdXQYByABKANSB3RpbWVvdXQSGgoIc2NoZWR1bGUYCCABKAlSCHNjaGVkdWxlEiEK"
    "DHNjaGVkdWxlZF9hdBgJIAEoA1ILc2NoZWR1bGVkQXQSIAoLdHJhY2VwYXJlbnQYCiABKAlSC3RyYWNl"
    "cGFyZW50Eh4KCmNoZWNrcG9pbnQYCyABKAxSCmNoZWNrcG9pbnQSNwoEbWV0YRgMIAMoCzIjLmVzY2Fw"
    "ZW1lbnQudjEuQXNzaWdubWVudC5NZXRhRW50cnlSBG1ldGESNwoEdXNlcxgNIAMoCzIjLmVzY2FwZW1l"
    "bnQudjEuQXNzaWdubWVudC5Vc2VzRW50cnlSBHVzZXMSJwoPaWRlbXBvdGVuY3lfa2V5GA4gASgMUg5p"
    "ZGVtcG90ZW5jeUtleRIcCglleGNsdXNpdmUYDyABKAhSCWV4Y2x1c2l2ZRIgCgxhdF9tb3N0X29uY2UY"
    "ECABKAhSCmF0TW9zdE9uY2USHQoKaW5wdXRfZnJvbRgRIAEoDFIJaW5wdXRGcm9tGjcKCU1ldGFFbnRy"
    "eRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjcKCVVzZXNFbnRyeRIQ"
    "CgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoDVIFdmFsdWU6AjgBIjQKBkNhbmNlbBIqCgVlbmRl"
    "ZBgBIAMoCzIULmVzY2FwZW1lbnQudjEuRW5kZWRSBWVuZGVkInQKBFBvbmcSEgoEc2VudBgBIAEoA1IE"
    "c2VudBIbCglzZW50X3dhbGwYAiABKANSCHNlbnRXYWxsEhAKA2dvdBgDIAEoA1IDZ290EhkKCGdvdF93"
    "YWxsGAQgASgDUgdnb3RXYWxsEg4KAmF0GAUgASgDUgJhdCIJCgdSZXRpcmVkIi8KBUxlYXNlEhAKA3J1"
    "bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZSKlAQoFRW5kZWQSEAoDcnVuGAEgASgMUgNy"
    "dW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEioKA3doeRgDIAEoDjIYLmVzY2FwZW1lbnQudjEuRW5kZWQu"
    "V2h5UgN3aHkiSAoDV2h5EgsKB1VOS05PV04QABIICgRMT1NUEAESDAoIQ0FOQ0VMRUQQAhINCglUSU1F"
    "RF9PVVQQAxINCglQUkVFTVBURUQQBCK0AwoGUmVwb3J0EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNl"
    "GAIgASgEUgVmZW5jZRI3CgdvdXRjb21lGAMgASgOMh0uZXNjYXBlbWVudC52MS5SZXBvcnQuT3V0Y29t"
    "ZVIHb3V0Y29tZRIYCgdzdGFydGVkGAQgASgDUgdzdGFydGVkEhoKCGZpbmlzaGVkGAUgASgDUghmaW5p"
    "c2hlZBIWCgZyZXN1bHQYBiABKAxSBnJlc3VsdBIUCgVlcnJvchgHIAEoCVIFZXJyb3ISGgoIcGFuaWNr"
    "ZWQYCCABKAhSCHBhbmlja2VkEhQKBWRlbGF5GAkgASgDUgVkZWxheSKyAQoHT3V0Y29tZRILCgdVTktO"
    "T1dOEAASDQoJU1VDQ0VFREVEEAESCgoGRkFJTEVEEAISDQoJUEVSTUFORU5UEAMSDwoLUkVUUllfQUZU"
    "RVIQBBILCgdTTk9PWkVEEAUSDAoIUkVMRUFTRUQQBhIPCgtJTlRFUlJVUFRFRBAHEgwKCENBTkNFTEVE"
    "EAkSDgoKVU5SRUFEQUJMRRAKEgkKBVdBSVRTEAsSCgoGTUlTRklUEA0idAoNUmVwb3J0UmVxdWVzdBIY"
    "CgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEi8KB3JlcG9ydHMYAiADKAsyFS5lc2NhcGVtZW50LnYxLlJl"
    "cG9ydFIHcmVwb3J0cxIYCgdyZWNvcmRzGAMgASgMUgdyZWNvcmRzIiQKDlJlcG9ydFJlc3BvbnNlEhIK"
    "BGxhdGUYASADKA1SBGxhdGUiaQoRQ2hlY2twb2ludFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vz"
    "c2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USEgoEZGF0YRgEIAEoDFIE"
    "ZGF0YSIUChJDaGVja3BvaW50UmVzcG9uc2UiWQoKU2F5UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdz"
    "ZXNzaW9uEjEKCHNwZWVjaGVzGAIgAygLMhUuZXNjYXBlbWVudC52MS5TcGVlY2hSCHNwZWVjaGVzIo0B"
    "CgZTcGVlY2gSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhgKB2F0dGVtcHQY"
    "AyABKA1SB2F0dGVtcHQSFgoGb2Zmc2V0GAQgASgDUgZvZmZzZXQSKQoFbGluZXMYBSADKAsyEy5lc2Nh"
    "cGVtZW50LnYxLkxpbmVSBWxpbmVzInQKBExpbmUSFgoGbnVtYmVyGAEgASgDUgZudW1iZXISEgoEdGlt"
    "ZRgCIAEoA1IEdGltZRIWCgZzb3VyY2UYAyABKAlSBnNvdXJjZRIUCgVsZXZlbBgEIAEoEVIFbGV2ZWwS"
    "EgoEdGV4dBgFIAEoCVIEdGV4dCINCgtTYXlSZXNwb25zZSJ5CgtXYWl0UmVxdWVzdBIYCgdzZXNzaW9u"
    "GAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVuEhQKBWZlbmNlGAMgASgEUgVmZW5jZRIUCgVx"
    "dWV1ZRgEIAEoCVIFcXVldWUSEgoEYmFjaxgFIAEoCFIEYmFjayIkCgxXYWl0UmVzcG9uc2USFAoFYWdh"
    "aW4YASABKAhSBWFnYWluIq4CCgxTdGVwc1JlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIQ"
    "CgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USEgoDYWRkGAQgASgMSABSA2FkZBIS"
    "CgNnZXQYBSABKAxIAFIDZ2V0EhYKBWF3YWl0GAYgASgMSABSBWF3YWl0EhgKBmNhbmNlbBgHIAEoDEgA"
    "UgZjYW5jZWwSFAoEbGl2ZRgIIAEoDUgAUgRsaXZlEhYKBWxldmVsGBQgASgISABSBWxldmVsEi0KEWJy"
    "b2FkY2FzdF90YXJnZXRzGBUgASgISABSEGJyb2FkY2FzdFRhcmdldHMSHgoJaW5oZXJpdGVkGBYgASgJ"
    "SABSCWluaGVyaXRlZEIFCgNhc2siqgEKDVN0ZXBzUmVzcG9uc2USFgoGcmVjb3JkGAEgASgMUgZyZWNv"
    "cmQSFgoGbWlzc2VkGAIgASgIUgZtaXNzZWQSEgoEbGl2ZRgDIAMoDFIEbGl2ZRISCgRsYXN0GAQgASgN"
    "UgRsYXN0EhQKBWxldmVsGBQgASgNUgVsZXZlbBIrChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEoDFIQYnJv"
    "YWRjYXN0VGFyZ2V0cyIoCgxDbG9zZVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbiIPCg1D"
    "bG9zZVJlc3BvbnNlInUKDkVucXVldWVSZXF1ZXN0EhQKBWNhbGxzGAEgASgMUgVjYWxscxIgCgt0cmFj"
    "ZXBhcmVudBgCIAEoCVILdHJhY2VwYXJlbnQSKwoEcnVucxgDIAMoCzIXLmVzY2FwZW1lbnQudjEuTmFt"
    "ZWRSdW5SBHJ1bnMinAEKCE5hbWVkUnVuEg4KAmlkGAEgASgMUgJpZBISCgR0YXNrGAIgASgJUgR0YXNr"
    "EhQKBWlucHV0GAMgASgMUgVpbnB1dBIYCgdvcHRpb25zGAQgASgJUgdvcHRpb25zEhQKBWRlbGF5GAUg"
    "ASgDUgVkZWxheRIOCgJhdBgGIAEoA1ICYXQSFgoGdW5pcXVlGAcgASgJUgZ1bmlxdWUiXQoPRW5xdWV1"
    "ZVJlc3BvbnNlEjYKCGV4aXN0aW5nGAEgAygLMhouZXNjYXBlbWVudC52MS5FeGlzdGluZ1J1blIIZXhp"
    "c3RpbmcSEgoEcnVucxgCIAMoDFIEcnVucyJZCgpSdW5SZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhYK"
    "BndhaXRlchgCIAEoDFIGd2FpdGVyEiEKDHdhaXRlcl9mZW5jZRgDIAEoBFILd2FpdGVyRmVuY2UiHwoL"
    "UnVuUmVzcG9uc2USEAoDcnVuGAEgASgMUgNydW4iSwoLRmluZFJlcXVlc3QSEgoEdGFzaxgBIAEoCVIE"
    "dGFzaxIQCgNrZXkYAiABKAlSA2tleRIWCgZ0ZW5hbnQYAyABKAlSBnRlbmFudCIgCgxGaW5kUmVzcG9u"
    "c2USEAoDcnVuGAEgASgMUgNydW4iSAoMV2F0Y2hSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZl"
    "bmNlGAIgASgEUgVmZW5jZRIQCgNzZXEYAyABKARSA3NlcSJ6Cg1XYXRjaFJlc3BvbnNlEi8KBG5leHQY"
    "ASABKAsyGy5lc2NhcGVtZW50LnYxLldhdGNoUmVxdWVzdFIEbmV4dBIcCglwdWJsaXNoZXIYAiABKAxS"
    "CXB1Ymxpc2hlchIaCghmaW5pc2hlZBgDIAEoCFIIZmluaXNoZWQiJQoLTGlzdFJlcXVlc3QSFgoGZmls"
    "dGVyGAEgASgMUgZmaWx0ZXIiNgoMTGlzdFJlc3BvbnNlEhIKBHJ1bnMYASADKAxSBHJ1bnMSEgoEbW9y"
    "ZRgCIAEoCFIEbW9yZSIQCg5DYW5jZWxSZXNwb25zZSKGAQoNU2lnbmFsUmVxdWVzdBIQCgNydW4YASAB"
    "KAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhQKBXZhbHVlGAMgASgMUgV2YWx1ZRI5CghleHRlbmRl"
    "ZBgUIAEoCzIdLmVzY2FwZW1lbnQudjEuRXh0ZW5kZWRTaWduYWxSCGV4dGVuZGVkIkwKDkV4dGVuZGVk"
    "U2lnbmFsEhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5GAIgASgJUgNrZXkSFAoFc3RhcnQYAyABKAxS"
    "BXN0YXJ0IjgKDlNpZ25hbFJlc3BvbnNlEhAKA3J1bhgUIAEoDFIDcnVuEhQKBWFnYWluGBUgASgIUgVh"
    "Z2FpbiIiCg5VcGRhdGVSZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJLChFBd2FpdFJlcGx5UmVxdWVz"
    "dBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhAKA2tleRgDIAEoCVIDa2V5IioK"
    "EkF3YWl0UmVwbHlSZXNwb25zZRIUCgVyZXBseRgBIAEoDFIFcmVwbHkiZQoLTG9nc1JlcXVlc3QSEAoD"
    "cnVuGAEgASgMUgNydW4SGAoHYXR0ZW1wdBgCIAEoDVIHYXR0ZW1wdBISCgRsYXN0GAMgASgNUgRsYXN0"
    "EhYKBmZvbGxvdxgEIAEoCFIGZm9sbG93IkEKDExvZ3NSZXNwb25zZRIxCghzcGVlY2hlcxgBIAMoCzIV"
    "LmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hlcyJ0CgVGYXVsdBISCgRuYW1lGAEgASgJUgRuYW1l"
    "EhAKA2tleRgCIAEoCVIDa2V5EhAKA3J1bhgDIAEoDFIDcnVuEhIKBHdoYXQYBCABKAlSBHdoYXQSHwoL"
    "cmV0cnlfYWZ0ZXIYBSABKANSCnJldHJ5QWZ0ZXIiSwoLRXhpc3RpbmdSdW4SEgoEY2FsbBgBIAEoDVIE"
    "Y2FsbBIQCgNydW4YAiABKAxSA3J1bhIWCgZtZXJnZWQYAyABKAhSBm1lcmdlZCItChFSZXNjaGVkdWxl"
    "UmVxdWVzdBIYCgdjb21tYW5kGAEgASgMUgdjb21tYW5kIhQKElJlc2NoZWR1bGVSZXNwb25zZTKtBAoH"
    "V29ya2VycxI/CgRPcGVuEhouZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdBobLmVzY2FwZW1lbnQudjEu"
    "T3BlblJlc3BvbnNlEkAKBFdvcmsSGS5lc2NhcGVtZW50LnYxLkZyb21Xb3JrZXIaGS5lc2NhcGVtZW50"
    "LnYxLkZyb21MZWFkZXIoATABEkUKBlJlcG9ydBIcLmVzY2FwZW1lbnQudjEuUmVwb3J0UmVxdWVzdBod"
    "LmVzY2FwZW1lbnQudjEuUmVwb3J0UmVzcG9uc2USUQoKQ2hlY2twb2ludBIgLmVzY2FwZW1lbnQudjEu"
    "Q2hlY2twb2ludFJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXNwb25zZRI8CgNTYXkS"
    "GS5lc2NhcGVtZW50LnYxLlNheVJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlNheVJlc3BvbnNlEj8KBFdh"
    "aXQSGi5lc2NhcGVtZW50LnYxLldhaXRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5XYWl0UmVzcG9uc2US"
    "QgoFU3RlcHMSGy5lc2NhcGVtZW50LnYxLlN0ZXBzUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuU3RlcHNS"
    "ZXNwb25zZRJCCgVDbG9zZRIbLmVzY2FwZW1lbnQudjEuQ2xvc2VSZXF1ZXN0GhwuZXNjYXBlbWVudC52"
    "MS5DbG9zZVJlc3BvbnNlMq4BCgxEZWNsYXJhdGlvbnMSVAoLU2V0RGVmYXVsdHMSIS5lc2NhcGVtZW50"
    "LnYxLlNldERlZmF1bHRzUmVxdWVzdBoiLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXNwb25zZRJI"
    "CgdEZWNsYXJlEh0uZXNjYXBlbWVudC52MS5EZWNsYXJlUmVxdWVzdBoeLmVzY2FwZW1lbnQudjEuRGVj"
    "bGFyZVJlc3BvbnNlMt0DCgRSdW5zEkgKB0VucXVldWUSHS5lc2NhcGVtZW50LnYxLkVucXVldWVSZXF1"
    "ZXN0Gh4uZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVzcG9uc2USPAoDR2V0EhkuZXNjYXBlbWVudC52MS5S"
    "dW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI+CgVBd2FpdBIZLmVzY2FwZW1lbnQu"
    "djEuUnVuUmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuUnVuUmVzcG9uc2USPwoETGlzdBIaLmVzY2FwZW1l"
    "bnQudjEuTGlzdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxpc3RSZXNwb25zZRJCCgZDYW5jZWwSGS5l"
    "c2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLkNhbmNlbFJlc3BvbnNlEkUKBlNp"
    "Z25hbBIcLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVz"
    "cG9uc2USQQoETG9ncxIaLmVzY2FwZW1lbnQudjEuTG9nc1JlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxv"
    "Z3NSZXNwb25zZTABMl8KClJ1blVwZGF0ZXMSUQoKUmVzY2hlZHVsZRIgLmVzY2FwZW1lbnQudjEuUmVz"
    "Y2hlZHVsZVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlc2NoZWR1bGVSZXNwb25zZTKyAQoHU3RyZWFt"
    "cxJUCgtBcHBlbmRJdGVtcxIhLmVzY2FwZW1lbnQudjEuQXBwZW5kSXRlbXNSZXF1ZXN0GiIuZXNjYXBl"
    "bWVudC52MS5BcHBlbmRJdGVtc1Jlc3BvbnNlElEKClJlYWRTdHJlYW0SIC5lc2NhcGVtZW50LnYxLlJl"
    "YWRTdHJlYW1SZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5SZWFkU3RyZWFtUmVzcG9uc2UykAEKCVJ1bkxv"
    "b2t1cBI/CgRGaW5kEhouZXNjYXBlbWVudC52MS5GaW5kUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuRmlu"
    "ZFJlc3BvbnNlEkIKBVdhdGNoEhsuZXNjYXBlbWVudC52MS5XYXRjaFJlcXVlc3QaHC5lc2NhcGVtZW50"
    "LnYxLldhdGNoUmVzcG9uc2UyqwEKD1dvcmtmbG93VXBkYXRlcxJFCgZVcGRhdGUSHC5lc2NhcGVtZW50"
    "LnYxLlNpZ25hbFJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLlVwZGF0ZVJlc3BvbnNlElEKCkF3YWl0UmVw"
    "bHkSIC5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlSZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5Bd2FpdFJl"
    "cGx5UmVzcG9uc2VCO1o5Z2l0aHViLmNvbS9lc2NhcGVtZW50LWdvL3NjaGVkdWxlci93b3JrZXIvcmVt"
    "b3RlL3JlbW90ZXBiYgZwcm90bzM="
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
OpenRequest = _message("escapement.v1.OpenRequest")
OpenResponse = _message("escapement.v1.OpenResponse")
SetDefaultsRequest = _message("escapement.v1.SetDefaultsRequest")
SetDefaultsResponse = _message("escapement.v1.SetDefaultsResponse")
DeclareRequest = _message("escapement.v1.DeclareRequest")
ScheduleFile = _message("escapement.v1.ScheduleFile")
ScheduleRecord = _message("escapement.v1.ScheduleRecord")
DeclareResponse = _message("escapement.v1.DeclareResponse")
FromWorker = _message("escapement.v1.FromWorker")
FromLeader = _message("escapement.v1.FromLeader")
Fragment = _message("escapement.v1.Fragment")
Attach = _message("escapement.v1.Attach")
Credit = _message("escapement.v1.Credit")
Ping = _message("escapement.v1.Ping")
Said = _message("escapement.v1.Said")
Retire = _message("escapement.v1.Retire")
Attached = _message("escapement.v1.Attached")
Refused = _message("escapement.v1.Refused")
Assign = _message("escapement.v1.Assign")
Assignment = _message("escapement.v1.Assignment")
Cancel = _message("escapement.v1.Cancel")
Pong = _message("escapement.v1.Pong")
Retired = _message("escapement.v1.Retired")
Lease = _message("escapement.v1.Lease")
Ended = _message("escapement.v1.Ended")
Report = _message("escapement.v1.Report")
ReportRequest = _message("escapement.v1.ReportRequest")
ReportResponse = _message("escapement.v1.ReportResponse")
CheckpointRequest = _message("escapement.v1.CheckpointRequest")
CheckpointResponse = _message("escapement.v1.CheckpointResponse")
SayRequest = _message("escapement.v1.SayRequest")
Speech = _message("escapement.v1.Speech")
Line = _message("escapement.v1.Line")
SayResponse = _message("escapement.v1.SayResponse")
WaitRequest = _message("escapement.v1.WaitRequest")
WaitResponse = _message("escapement.v1.WaitResponse")
StepsRequest = _message("escapement.v1.StepsRequest")
StepsResponse = _message("escapement.v1.StepsResponse")
CloseRequest = _message("escapement.v1.CloseRequest")
CloseResponse = _message("escapement.v1.CloseResponse")
EnqueueRequest = _message("escapement.v1.EnqueueRequest")
NamedRun = _message("escapement.v1.NamedRun")
EnqueueResponse = _message("escapement.v1.EnqueueResponse")
RunRequest = _message("escapement.v1.RunRequest")
RunResponse = _message("escapement.v1.RunResponse")
FindRequest = _message("escapement.v1.FindRequest")
FindResponse = _message("escapement.v1.FindResponse")
WatchRequest = _message("escapement.v1.WatchRequest")
WatchResponse = _message("escapement.v1.WatchResponse")
ListRequest = _message("escapement.v1.ListRequest")
ListResponse = _message("escapement.v1.ListResponse")
CancelResponse = _message("escapement.v1.CancelResponse")
SignalRequest = _message("escapement.v1.SignalRequest")
ExtendedSignal = _message("escapement.v1.ExtendedSignal")
SignalResponse = _message("escapement.v1.SignalResponse")
UpdateResponse = _message("escapement.v1.UpdateResponse")
AwaitReplyRequest = _message("escapement.v1.AwaitReplyRequest")
AwaitReplyResponse = _message("escapement.v1.AwaitReplyResponse")
LogsRequest = _message("escapement.v1.LogsRequest")
LogsResponse = _message("escapement.v1.LogsResponse")
Fault = _message("escapement.v1.Fault")
ExistingRun = _message("escapement.v1.ExistingRun")
RescheduleRequest = _message("escapement.v1.RescheduleRequest")
RescheduleResponse = _message("escapement.v1.RescheduleResponse")

_pool.AddSerializedFile(base64.b64decode(
    "CgxzdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1cxI5CgdkZXRhaWxzGAMgAygL"
    "Mh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxzIj8KDFN0YXR1c0RldGFpbBIZ"
    "Cgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIFdmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")
