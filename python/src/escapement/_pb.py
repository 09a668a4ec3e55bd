# Code generated from workers.proto by go generate. DO NOT EDIT.

import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))


_pool.AddSerializedFile(base64.b64decode(
    "Chtlc2NhcGVtZW50L3YxL3dvcmtlcnMucHJvdG8SDWVzY2FwZW1lbnQudjEiSAoSQXBwZW5kSXRlbXNS"
    "ZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SGAoHY29tbWFuZBgCIAEoDFIHY29tbWFuZCIr"
    "ChNBcHBlbmRJdGVtc1Jlc3BvbnNlEhQKBWNvZGVzGAEgAygNUgVjb2RlcyJRChFSZWFkU3RyZWFtUmVx"
    "dWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhYKBm9mZnNldBgDIAEoA1IG"
    "b2Zmc2V0IlsKElJlYWRTdHJlYW1SZXNwb25zZRIvCgVpdGVtcxgBIAMoCzIZLmVzY2FwZW1lbnQudjEu"
    "U3RyZWFtSXRlbVIFaXRlbXMSFAoFZW5kZWQYAiABKAhSBWVuZGVkIoIBCgpTdHJlYW1JdGVtEhAKA3J1"
    "bhgBIAEoDFIDcnVuEhIKBHN0ZXAYAiABKAlSBHN0ZXASGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIU"
    "CgV2YWx1ZRgEIAEoDFIFdmFsdWUSHgoKY2hlY2twb2ludBgFIAEoDVIKY2hlY2twb2ludCJICghTaXRl"
    "Q2FsbBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhIKBG5vZGUYAiABKAlSBG5vZGUSDgoCaWQYAyAB"
    "KAlSAmlkImwKD0V4Y2hhbmdlUmVxdWVzdBIrCgRjYWxsGAEgASgLMhcuZXNjYXBlbWVudC52MS5TaXRl"
    "Q2FsbFIEY2FsbBIYCgdjb250cm9sGAIgASgMUgdjb250cm9sEhIKBGRhdGEYAyABKAxSBGRhdGEiKAoQ"
    "RXhjaGFuZ2VSZXNwb25zZRIUCgVyZXBseRgBIAEoDFIFcmVwbHkitgEKEENsYWltUnVuc1JlcXVlc3QS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIYCgdjbHVzdGVyGAIgASgJUgdjbHVzdGVyEiwKBmxlYXNl"
    "cxgDIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBmxlYXNlcxISCgRsaXN0GAQgASgIUgRsaXN0EhQK"
    "BWFmdGVyGAUgASgMUgVhZnRlchIWCgZjb3BpZXMYBiADKAxSBmNvcGllcyJrChFDbGFpbVJ1bnNSZXNw"
    "b25zZRIqCgVlbmRlZBgBIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBWVuZGVkEioKBGhlbGQYAiAD"
    "KAsyFi5lc2NhcGVtZW50LnYxLkhlbGRSdW5SBGhlbGQiTwoHSGVsZFJ1bhIQCgNydW4YASABKAxSA3J1"
    "bhIYCgdjcmVhdGVkGAIgASgDUgdjcmVhdGVkEhgKB3JldHJpZXMYAyABKA1SB3JldHJpZXMiqgIKD1N5"
    "bmNTaXRlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2Ns"
    "dXN0ZXISFgoGc3RhdHVzGAMgASgMUgZzdGF0dXMSIQoMY2xvY2tfb2Zmc2V0GAQgASgDUgtjbG9ja09m"
    "ZnNldBIhCgxmaWxlX3ZlcnNpb24YBSABKAlSC2ZpbGVWZXJzaW9uEicKD3Rha2VzX2RlbGV0aW9ucxgG"
    "IAEoCFIOdGFrZXNEZWxldGlvbnMSGAoHZGVsZXRlZBgHIAMoBFIHZGVsZXRlZBIfCgtwdXJnZV9pbmRl"
    "eBgIIAEoBFIKcHVyZ2VJbmRleBIhCgxwdXJnZWRfaW5kZXgYCSABKARSC3B1cmdlZEluZGV4IoIBCgxT"
    "aXRlRGVsZXRpb24SFgoGbnVtYmVyGAEgASgEUgZudW1iZXISKgoEcnVucxgCIAMoCzIWLmVzY2FwZW1l"
    "bnQudjEuSGVsZFJ1blIEcnVucxIWCgZ0ZW5hbnQYAyABKAlSBnRlbmFudBIWCgZiZWZvcmUYBCABKANS"
    "BmJlZm9yZSKGAgoQU3luY1NpdGVSZXNwb25zZRIWCgZyZXNlbmQYASABKAhSBnJlc2VuZBIbCglmaWxl"
    "X25hbWUYAiABKAlSCGZpbGVOYW1lEiEKDGZpbGVfdmVyc2lvbhgDIAEoCVILZmlsZVZlcnNpb24SGwoJ"
    "ZmlsZV9kYXRhGAQgASgMUghmaWxlRGF0YRIdCgpmaWxlX2Vycm9yGAUgASgJUglmaWxlRXJyb3ISIwoN"
    "cG9sbF9pbnRlcnZhbBgGIAEoA1IMcG9sbEludGVydmFsEjkKCWRlbGV0aW9ucxgHIAMoCzIbLmVzY2Fw"
    "ZW1lbnQudjEuU2l0ZURlbGV0aW9uUglkZWxldGlvbnMiqwEKD09wZW5TaXRlUmVxdWVzdBIyCgZ3b3Jr"
    "ZXIYASABKAsyGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0UgZ3b3JrZXISGAoHY2x1c3RlchgCIAEo"
    "CVIHY2x1c3RlchIUCgVlcG9jaBgDIAEoBFIFZXBvY2gSGgoIYXR0YWNoZWQYBCABKAhSCGF0dGFjaGVk"
    "EhgKB3JlZnVzZWQYBSABKAhSB3JlZnVzZWQiYAoQT3BlblNpdGVSZXNwb25zZRIYCgdzZXNzaW9uGAEg"
    "ASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2NsdXN0ZXISGAoHcmVmdXNhbBgDIAEoCVIHcmVm"
    "dXNhbCKWBgoLT3BlblJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZRIUCgV0YXNrcxgCIAMoCVIFdGFz"
    "a3MSFAoFc2xvdHMYAyABKA1SBXNsb3RzEhgKB3Byb2Nlc3MYBCABKAZSB3Byb2Nlc3MSEgoEbGFzdBgF"
    "IAEoBFIEbGFzdBIaCghwYXRpZW5jZRgGIAEoA1IIcGF0aWVuY2USEAoDYXBwGAcgASgJUgNhcHASHgoK"
    "Z2VuZXJhdGlvbhgIIAEoBFIKZ2VuZXJhdGlvbhIWCgZxdWV1ZXMYCSADKAlSBnF1ZXVlcxIUCgVsZXZl"
    "bBgKIAEoDVIFbGV2ZWwSPgoGbGFiZWxzGAsgAygLMiYuZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5M"
    "YWJlbHNFbnRyeVIGbGFiZWxzEkcKCXJlc291cmNlcxgMIAMoCzIpLmVzY2FwZW1lbnQudjEuT3BlblJl"
    "cXVlc3QuUmVzb3VyY2VzRW50cnlSCXJlc291cmNlcxIUCgVwYWNrcxgNIAEoCFIFcGFja3MSRAoIZGVm"
    "YXVsdHMYHiADKAsyKC5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LkRlZmF1bHRzRW50cnlSCGRlZmF1"
    "bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgfIAEoDFIOZGVmYXVsdFJlY29yZHMSGAoHZWRpdGlvbhggIAEo"
    "DVIHZWRpdGlvbhI/Cg1wcmV2aW91c19leGl0GCggASgLMhouZXNjYXBlbWVudC52MS5Qcm9jZXNzRXhp"
    "dFIMcHJldmlvdXNFeGl0GjkKC0xhYmVsc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIg"
    "ASgJUgV2YWx1ZToCOAEaPAoOUmVzb3VyY2VzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUY"
    "AiABKA1SBXZhbHVlOgI4ARo7Cg1EZWZhdWx0c0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVl"
    "GAIgASgJUgV2YWx1ZToCOAEi8QEKC1Byb2Nlc3NFeGl0EhgKB2NsdXN0ZXIYASABKAlSB2NsdXN0ZXIS"
    "GAoHc2Vzc2lvbhgCIAEoBFIHc2Vzc2lvbhIUCgVjYXVzZRgDIAEoDVIFY2F1c2USFAoFbGl2ZWQYBCAB"
    "KANSBWxpdmVkEhgKB3N1bW1hcnkYBSABKAlSB3N1bW1hcnkSFgoGcmVwb3J0GAYgASgJUgZyZXBvcnQS"
    "EgoEdGFzaxgHIAEoCVIEdGFzaxIUCgVxdWV1ZRgIIAEoCVIFcXVldWUSEAoDcnVuGAkgASgMUgNydW4S"
    "FAoFZmVuY2UYCiABKARSBWZlbmNlIowBCgxPcGVuUmVzcG9uc2USGAoHc2Vzc2lvbhgBIAEoBFIHc2Vz"
    "c2lvbhIfCgttYXhfcGF5bG9hZBgCIAEoDVIKbWF4UGF5bG9hZBIYCgdjbHVzdGVyGAMgASgJUgdjbHVz"
    "dGVyEicKD2RlZmF1bHRzX3N0b3JlZBgeIAEoCFIOZGVmYXVsdHNTdG9yZWQi+wEKElNldERlZmF1bHRz"
    "UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEksKCGRlZmF1bHRzGAIgAygLMi8uZXNjYXBl"
    "bWVudC52MS5TZXREZWZhdWx0c1JlcXVlc3QuRGVmYXVsdHNFbnRyeVIIZGVmYXVsdHMSJwoPZGVmYXVs"
    "dF9yZWNvcmRzGAMgASgMUg5kZWZhdWx0UmVjb3JkcxIYCgdlZGl0aW9uGAQgASgNUgdlZGl0aW9uGjsK"
    "DURlZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASIV"
    "ChNTZXREZWZhdWx0c1Jlc3BvbnNlIoEDCg5EZWNsYXJlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdz"
    "ZXNzaW9uEjEKBWZpbGVzGAIgAygLMhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUZpbGVSBWZpbGVzEjsK"
    "CXNjaGVkdWxlcxgDIAMoCzIdLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZWNvcmRSCXNjaGVkdWxlcxJB"
    "CgZxdWV1ZXMYBCADKAsyKS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0LlF1ZXVlc0VudHJ5UgZx"
    "dWV1ZXMSFAoFcHJ1bmUYBSABKAhSBXBydW5lEhIKBHpvbmUYBiABKAlSBHpvbmUSGAoHY2x1c3RlchgH"
    "IAEoCVIHY2x1c3RlchIjCg1hcHBseV9jaGFuZ2VzGAggASgIUgxhcHBseUNoYW5nZXMaOQoLUXVldWVz"
    "RW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASI2CgxTY2hlZHVs"
    "ZUZpbGUSEgoEbmFtZRgBIAEoCVIEbmFtZRISCgRkYXRhGAIgASgMUgRkYXRhIkMKDlNjaGVkdWxlUmVj"
    "b3JkEhgKB2NvbW1hbmQYASABKAxSB2NvbW1hbmQSFwoHYnlfbmFtZRgCIAEoDVIGYnlOYW1lIkcKD0Rl"
    "Y2xhcmVSZXNwb25zZRIaCgh3YXJuaW5ncxgBIAMoCVIId2FybmluZ3MSGAoHcGVuZGluZxgCIAEoCVIH"
    "cGVuZGluZyLTAQoKRnJvbVdvcmtlchIvCgZhdHRhY2gYASABKAsyFS5lc2NhcGVtZW50LnYxLkF0dGFj"
    "aEgAUgZhdHRhY2gSLwoGY3JlZGl0GAIgASgLMhUuZXNjYXBlbWVudC52MS5DcmVkaXRIAFIGY3JlZGl0"
    "EikKBHBpbmcYAyABKAsyEy5lc2NhcGVtZW50LnYxLlBpbmdIAFIEcGluZxIvCgZyZXRpcmUYBCABKAsy"
    "FS5lc2NhcGVtZW50LnYxLlJldGlyZUgAUgZyZXRpcmVCBwoFZnJhbWUisAMKCkZyb21MZWFkZXISNQoI"
    "YXR0YWNoZWQYASABKAsyFy5lc2NhcGVtZW50LnYxLkF0dGFjaGVkSABSCGF0dGFjaGVkEjIKB3JlZnVz"
    "ZWQYAiABKAsyFi5lc2NhcGVtZW50LnYxLlJlZnVzZWRIAFIHcmVmdXNlZBIvCgZhc3NpZ24YAyABKAsy"
    "FS5lc2NhcGVtZW50LnYxLkFzc2lnbkgAUgZhc3NpZ24SLwoGY2FuY2VsGAQgASgLMhUuZXNjYXBlbWVu"
    "dC52MS5DYW5jZWxIAFIGY2FuY2VsEikKBHBvbmcYBSABKAsyEy5lc2NhcGVtZW50LnYxLlBvbmdIAFIE"
    "cG9uZxIyCgdyZXRpcmVkGAYgASgLMhYuZXNjYXBlbWVudC52MS5SZXRpcmVkSABSB3JldGlyZWQSNQoI"
    "ZnJhZ21lbnQYFCABKAsyFy5lc2NhcGVtZW50LnYxLkZyYWdtZW50SABSCGZyYWdtZW50EjYKCXNpdGVf"
    "Y2FsbBgyIAEoCzIXLmVzY2FwZW1lbnQudjEuU2l0ZUNhbGxIAFIIc2l0ZUNhbGxCBwoFZnJhbWUiMgoI"
    "RnJhZ21lbnQSEgoEZGF0YRgBIAEoDFIEZGF0YRISCgRsYXN0GAIgASgIUgRsYXN0IoMDCgZBdHRhY2gS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhISCgR0ZXJtGAIgASgEUgR0ZXJtEi0KBmNyZWRpdBgDIAEo"
    "CzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0UgZjcmVkaXQSKAoEaGVsZBgEIAMoCzIULmVzY2FwZW1lbnQu"
    "djEuTGVhc2VSBGhlbGQSGAoHcmVjb3JkcxgFIAEoCFIHcmVjb3JkcxIYCgdjbHVzdGVyGAYgASgJUgdj"
    "bHVzdGVyEhwKCWZyYWdtZW50cxgUIAEoCFIJZnJhZ21lbnRzEi0KEmhlYXJ0YmVhdF90aW1lb3V0cxgo"
    "IAEoCFIRaGVhcnRiZWF0VGltZW91dHMSPgobYXNzaWduZWRfaGVhcnRiZWF0X3RpbWVvdXRzGCkgASgI"
    "Uhlhc3NpZ25lZEhlYXJ0YmVhdFRpbWVvdXRzEhIKBHNpdGUYMiABKAhSBHNpdGUSHQoKc2l0ZV9jYWxs"
    "cxgzIAEoCFIJc2l0ZUNhbGxzIkwKBkNyZWRpdBIQCgNhbnkYASABKA1SA2FueRIaCghjcml0aWNhbBgC"
    "IAEoDVIIY3JpdGljYWwSFAoFc2xvdHMYAyABKA1SBXNsb3RzIpMCCgRQaW5nEhIKBHNlbnQYASABKANS"
    "BHNlbnQSEgoEd2FsbBgCIAEoA1IEd2FsbBInCgRzYWlkGAMgAygLMhMuZXNjYXBlbWVudC52MS5TYWlk"
    "UgRzYWlkEhQKBXBhdXNlGAQgASgDUgVwYXVzZRIWCgZoZWFsdGgYBSABKA1SBmhlYWx0aBIhCgxoZWFs"
    "dGhfY2F1c2UYBiABKAlSC2hlYWx0aENhdXNlEh8KC21lbW9yeV91c2VkGAcgASgEUgptZW1vcnlVc2Vk"
    "EikKEG1lbW9yeV9hdmFpbGFibGUYCCABKARSD21lbW9yeUF2YWlsYWJsZRIdCgpyb3VuZF90cmlwGAkg"
    "ASgDUglyb3VuZFRyaXAiTAoEU2FpZBIUCgVmZW5jZRgBIAEoBFIFZmVuY2USGgoIcHJvZ3Jlc3MYAiAB"
    "KAFSCHByb2dyZXNzEhIKBG5vdGUYAyABKAlSBG5vdGUiCAoGUmV0aXJlIkoKCEF0dGFjaGVkEhIKBHRl"
    "cm0YASABKARSBHRlcm0SKgoFZW5kZWQYAiADKAsyFC5lc2NhcGVtZW50LnYxLkVuZGVkUgVlbmRlZCJ3"
    "CgdSZWZ1c2VkEiwKA3doeRgBIAEoDjIaLmVzY2FwZW1lbnQudjEuUmVmdXNlZC5XaHlSA3doeSI+CgNX"
    "aHkSCwoHVU5LTk9XThAAEg8KC05PVF9MRUFESU5HEAESDgoKTk9fU0VTU0lPThACEgkKBUVOREVEEAMi"
    "YQoGQXNzaWduEg4KAmF0GAEgASgDUgJhdBItCgRydW5zGAIgAygLMhkuZXNjYXBlbWVudC52MS5Bc3Np"
    "Z25tZW50UgRydW5zEhgKB3JlY29yZHMYAyABKAxSB3JlY29yZHMi8QcKCkFzc2lnbm1lbnQSEAoDcnVu"
    "GAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhAKA2R1ZRgDIAEoA1IDZHVlEhIKBHRhc2sY"
    "BCABKAlSBHRhc2sSFAoFaW5wdXQYBSABKAxSBWlucHV0EhgKB2F0dGVtcHQYBiABKA1SB2F0dGVtcHQS"
    "GAoHdGltZW91dBgHIAEoA1IHdGltZW91dBIaCghzY2hlZHVsZRgIIAEoCVIIc2NoZWR1bGUSIQoMc2No"
    "ZWR1bGVkX2F0GAkgASgDUgtzY2hlZHVsZWRBdBIgCgt0cmFjZXBhcmVudBgKIAEoCVILdHJhY2VwYXJl"
    "bnQSHgoKY2hlY2twb2ludBgLIAEoDFIKY2hlY2twb2ludBI3CgRtZXRhGAwgAygLMiMuZXNjYXBlbWVu"
    "dC52MS5Bc3NpZ25tZW50Lk1ldGFFbnRyeVIEbWV0YRI3CgR1c2VzGA0gAygLMiMuZXNjYXBlbWVudC52"
    "MS5Bc3NpZ25tZW50LlVzZXNFbnRyeVIEdXNlcxInCg9pZGVtcG90ZW5jeV9rZXkYDiABKAxSDmlkZW1w"
    "b3RlbmN5S2V5EhwKCWV4Y2x1c2l2ZRgPIAEoCFIJZXhjbHVzaXZlEiAKDGF0X21vc3Rfb25jZRgQIAEo"
    "CFIKYXRNb3N0T25jZRIdCgppbnB1dF9mcm9tGBEgASgMUglpbnB1dEZyb20SKwoRaGVhcnRiZWF0X3Rp"
    "bWVvdXQYEiABKANSEGhlYXJ0YmVhdFRpbWVvdXQSJQoOaW5wdXRfc2NoZWR1bGUYGSABKAlSDWlucHV0"
    "U2NoZWR1bGUSIQoMc2hhcmVkX3RyYWNlGBogASgIUgtzaGFyZWRUcmFjZRIWCgZ0ZW5hbnQYGyABKAlS"
    "BnRlbmFudBIhCgx0ZW5hbnRfa25vd24YHCABKAhSC3RlbmFudEtub3duEhsKCXRpY2tfdGltZRgdIAEo"
    "A1IIdGlja1RpbWUSGwoJdGlja196b25lGB4gASgJUgh0aWNrWm9uZRIfCgt0aWNrX29mZnNldBgfIAEo"
    "EVIKdGlja09mZnNldBIhCgxwZXJpb2Rfc3RhcnQYICABKANSC3BlcmlvZFN0YXJ0Ei4KE3BlcmlvZF9z"
    "dGFydF9vZmZzZXQYISABKBFSEXBlcmlvZFN0YXJ0T2Zmc2V0GjcKCU1ldGFFbnRyeRIQCgNrZXkYASAB"
    "KAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjcKCVVzZXNFbnRyeRIQCgNrZXkYASABKAlS"
    "A2tleRIUCgV2YWx1ZRgCIAEoDVIFdmFsdWU6AjgBIjQKBkNhbmNlbBIqCgVlbmRlZBgBIAMoCzIULmVz"
    "Y2FwZW1lbnQudjEuRW5kZWRSBWVuZGVkIpIBCgRQb25nEhIKBHNlbnQYASABKANSBHNlbnQSGwoJc2Vu"
    "dF93YWxsGAIgASgDUghzZW50V2FsbBIQCgNnb3QYAyABKANSA2dvdBIZCghnb3Rfd2FsbBgEIAEoA1IH"
    "Z290V2FsbBIOCgJhdBgFIAEoA1ICYXQSHAoJY29udGVzdGVkGDIgASgIUgljb250ZXN0ZWQiCQoHUmV0"
    "aXJlZCIvCgVMZWFzZRIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2UipQEKBUVu"
    "ZGVkEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIqCgN3aHkYAyABKA4yGC5l"
    "c2NhcGVtZW50LnYxLkVuZGVkLldoeVIDd2h5IkgKA1doeRILCgdVTktOT1dOEAASCAoETE9TVBABEgwK"
    "CENBTkNFTEVEEAISDQoJVElNRURfT1VUEAMSDQoJUFJFRU1QVEVEEAQi5AMKBlJlcG9ydBIQCgNydW4Y"
    "ASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USNwoHb3V0Y29tZRgDIAEoDjIdLmVzY2FwZW1l"
    "bnQudjEuUmVwb3J0Lk91dGNvbWVSB291dGNvbWUSGAoHc3RhcnRlZBgEIAEoA1IHc3RhcnRlZBIaCghm"
    "aW5pc2hlZBgFIAEoA1IIZmluaXNoZWQSFgoGcmVzdWx0GAYgASgMUgZyZXN1bHQSFAoFZXJyb3IYByAB"
    "KAlSBWVycm9yEhoKCHBhbmlja2VkGAggASgIUghwYW5pY2tlZBIUCgVkZWxheRgJIAEoA1IFZGVsYXkS"
    "LgoTaGVhcnRiZWF0X3RpbWVkX291dBgKIAEoCFIRaGVhcnRiZWF0VGltZWRPdXQisgEKB091dGNvbWUS"
    "CwoHVU5LTk9XThAAEg0KCVNVQ0NFRURFRBABEgoKBkZBSUxFRBACEg0KCVBFUk1BTkVOVBADEg8KC1JF"
    "VFJZX0FGVEVSEAQSCwoHU05PT1pFRBAFEgwKCFJFTEVBU0VEEAYSDwoLSU5URVJSVVBURUQQBxIMCghD"
    "QU5DRUxFRBAJEg4KClVOUkVBREFCTEUQChIJCgVXQUlUUxALEgoKBk1JU0ZJVBANInQKDVJlcG9ydFJl"
    "cXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIvCgdyZXBvcnRzGAIgAygLMhUuZXNjYXBlbWVu"
    "dC52MS5SZXBvcnRSB3JlcG9ydHMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyIkCg5SZXBvcnRSZXNw"
    "b25zZRISCgRsYXRlGAEgAygNUgRsYXRlImkKEUNoZWNrcG9pbnRSZXF1ZXN0EhgKB3Nlc3Npb24YASAB"
    "KARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKBGRhdGEY"
    "BCABKAxSBGRhdGEiFAoSQ2hlY2twb2ludFJlc3BvbnNlIlkKClNheVJlcXVlc3QSGAoHc2Vzc2lvbhgB"
    "IAEoBFIHc2Vzc2lvbhIxCghzcGVlY2hlcxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVl"
    "Y2hlcyKNAQoGU3BlZWNoEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIYCgdh"
    "dHRlbXB0GAMgASgNUgdhdHRlbXB0EhYKBm9mZnNldBgEIAEoA1IGb2Zmc2V0EikKBWxpbmVzGAUgAygL"
    "MhMuZXNjYXBlbWVudC52MS5MaW5lUgVsaW5lcyJ0CgRMaW5lEhYKBm51bWJlchgBIAEoA1IGbnVtYmVy"
    "EhIKBHRpbWUYAiABKANSBHRpbWUSFgoGc291cmNlGAMgASgJUgZzb3VyY2USFAoFbGV2ZWwYBCABKBFS"
    "BWxldmVsEhIKBHRleHQYBSABKAlSBHRleHQiDQoLU2F5UmVzcG9uc2UieQoLV2FpdFJlcXVlc3QSGAoH"
    "c2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVu"
    "Y2USFAoFcXVldWUYBCABKAlSBXF1ZXVlEhIKBGJhY2sYBSABKAhSBGJhY2siJAoMV2FpdFJlc3BvbnNl"
    "EhQKBWFnYWluGAEgASgIUgVhZ2FpbiLEAgoMU3RlcHNSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nl"
    "c3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKA2FkZBgEIAEoDEgA"
    "UgNhZGQSEgoDZ2V0GAUgASgMSABSA2dldBIWCgVhd2FpdBgGIAEoDEgAUgVhd2FpdBIYCgZjYW5jZWwY"
    "ByABKAxIAFIGY2FuY2VsEhQKBGxpdmUYCCABKA1IAFIEbGl2ZRIWCgVsZXZlbBgUIAEoCEgAUgVsZXZl"
    "bBItChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEoCEgAUhBicm9hZGNhc3RUYXJnZXRzEh4KCWluaGVyaXRl"
    "ZBgWIAEoCUgAUglpbmhlcml0ZWQSFAoEcGFnZRgXIAEoDEgAUgRwYWdlQgUKA2FzayL2AQoNU3RlcHNS"
    "ZXNwb25zZRIWCgZyZWNvcmQYASABKAxSBnJlY29yZBIWCgZtaXNzZWQYAiABKAhSBm1pc3NlZBISCgRs"
    "aXZlGAMgAygMUgRsaXZlEhIKBGxhc3QYBCABKA1SBGxhc3QSFAoFbGV2ZWwYFCABKA1SBWxldmVsEisK"
    "EWJyb2FkY2FzdF90YXJnZXRzGBUgASgMUhBicm9hZGNhc3RUYXJnZXRzEhgKB3NldHRsZWQYFiADKAxS"
    "B3NldHRsZWQSHAoJdW5zZXR0bGVkGBcgAygMUgl1bnNldHRsZWQSEgoEbmV4dBgYIAEoDFIEbmV4dCIo"
    "CgxDbG9zZVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbiIPCg1DbG9zZVJlc3BvbnNlIsEB"
    "Cg5FbnF1ZXVlUmVxdWVzdBIUCgVjYWxscxgBIAEoDFIFY2FsbHMSIAoLdHJhY2VwYXJlbnQYAiABKAlS"
    "C3RyYWNlcGFyZW50EisKBHJ1bnMYAyADKAsyFy5lc2NhcGVtZW50LnYxLk5hbWVkUnVuUgRydW5zEiMK"
    "DXRyYWNlX2NvbnRleHQYHiABKAlSDHRyYWNlQ29udGV4dBIlCg5oYW5kbGVyX3RlbmFudBgfIAEoCVIN"
    "aGFuZGxlclRlbmFudCKcAQoITmFtZWRSdW4SDgoCaWQYASABKAxSAmlkEhIKBHRhc2sYAiABKAlSBHRh"
    "c2sSFAoFaW5wdXQYAyABKAxSBWlucHV0EhgKB29wdGlvbnMYBCABKAlSB29wdGlvbnMSFAoFZGVsYXkY"
    "BSABKANSBWRlbGF5Eg4KAmF0GAYgASgDUgJhdBIWCgZ1bmlxdWUYByABKAlSBnVuaXF1ZSKNAQoPRW5x"
    "dWV1ZVJlc3BvbnNlEjYKCGV4aXN0aW5nGAEgAygLMhouZXNjYXBlbWVudC52MS5FeGlzdGluZ1J1blII"
    "ZXhpc3RpbmcSEgoEcnVucxgCIAMoDFIEcnVucxIuChNyZWFkX2hhbmRsZXJfdGVuYW50GAMgASgIUhFy"
    "ZWFkSGFuZGxlclRlbmFudCJZCgpSdW5SZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhYKBndhaXRlchgC"
    "IAEoDFIGd2FpdGVyEiEKDHdhaXRlcl9mZW5jZRgDIAEoBFILd2FpdGVyRmVuY2UiHwoLUnVuUmVzcG9u"
    "c2USEAoDcnVuGAEgASgMUgNydW4iSwoLRmluZFJlcXVlc3QSEgoEdGFzaxgBIAEoCVIEdGFzaxIQCgNr"
    "ZXkYAiABKAlSA2tleRIWCgZ0ZW5hbnQYAyABKAlSBnRlbmFudCIgCgxGaW5kUmVzcG9uc2USEAoDcnVu"
    "GAEgASgMUgNydW4iSAoMV2F0Y2hSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgE"
    "UgVmZW5jZRIQCgNzZXEYAyABKARSA3NlcSJ6Cg1XYXRjaFJlc3BvbnNlEi8KBG5leHQYASABKAsyGy5l"
    "c2NhcGVtZW50LnYxLldhdGNoUmVxdWVzdFIEbmV4dBIcCglwdWJsaXNoZXIYAiABKAxSCXB1Ymxpc2hl"
    "chIaCghmaW5pc2hlZBgDIAEoCFIIZmluaXNoZWQiJQoLTGlzdFJlcXVlc3QSFgoGZmlsdGVyGAEgASgM"
    "UgZmaWx0ZXIiNgoMTGlzdFJlc3BvbnNlEhIKBHJ1bnMYASADKAxSBHJ1bnMSEgoEbW9yZRgCIAEoCFIE"
    "bW9yZSIQCg5DYW5jZWxSZXNwb25zZSKGAQoNU2lnbmFsUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIS"
    "CgRuYW1lGAIgASgJUgRuYW1lEhQKBXZhbHVlGAMgASgMUgV2YWx1ZRI5CghleHRlbmRlZBgUIAEoCzId"
    "LmVzY2FwZW1lbnQudjEuRXh0ZW5kZWRTaWduYWxSCGV4dGVuZGVkIokBCg5FeHRlbmRlZFNpZ25hbBIS"
    "CgRuYW1lGAEgASgJUgRuYW1lEhAKA2tleRgCIAEoCVIDa2V5EhQKBXN0YXJ0GAMgASgMUgVzdGFydBIW"
    "CgZzZW5kZXIYBCABKAxSBnNlbmRlchIjCg10cmFjZV9jb250ZXh0GAUgASgJUgx0cmFjZUNvbnRleHQi"
    "OAoOU2lnbmFsUmVzcG9uc2USEAoDcnVuGBQgASgMUgNydW4SFAoFYWdhaW4YFSABKAhSBWFnYWluIiIK"
    "DlVwZGF0ZVJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIksKEUF3YWl0UmVwbHlSZXF1ZXN0EhAKA3J1"
    "bhgBIAEoDFIDcnVuEhIKBG5hbWUYAiABKAlSBG5hbWUSEAoDa2V5GAMgASgJUgNrZXkiKgoSQXdhaXRS"
    "ZXBseVJlc3BvbnNlEhQKBXJlcGx5GAEgASgMUgVyZXBseSJlCgtMb2dzUmVxdWVzdBIQCgNydW4YASAB"
    "KAxSA3J1bhIYCgdhdHRlbXB0GAIgASgNUgdhdHRlbXB0EhIKBGxhc3QYAyABKA1SBGxhc3QSFgoGZm9s"
    "bG93GAQgASgIUgZmb2xsb3ciQQoMTG9nc1Jlc3BvbnNlEjEKCHNwZWVjaGVzGAEgAygLMhUuZXNjYXBl"
    "bWVudC52MS5TcGVlY2hSCHNwZWVjaGVzInQKBUZhdWx0EhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5"
    "GAIgASgJUgNrZXkSEAoDcnVuGAMgASgMUgNydW4SEgoEd2hhdBgEIAEoCVIEd2hhdBIfCgtyZXRyeV9h"
    "ZnRlchgFIAEoA1IKcmV0cnlBZnRlciJLCgtFeGlzdGluZ1J1bhISCgRjYWxsGAEgASgNUgRjYWxsEhAK"
    "A3J1bhgCIAEoDFIDcnVuEhYKBm1lcmdlZBgDIAEoCFIGbWVyZ2VkIi0KEVJlc2NoZWR1bGVSZXF1ZXN0"
    "EhgKB2NvbW1hbmQYASABKAxSB2NvbW1hbmQimwEKFk5hbWVkUmVzY2hlZHVsZVJlcXVlc3QSEAoDcnVu"
    "GAEgASgMUgNydW4SFwoHZHVlX25vdxgCIAEoCFIGZHVlTm93EhQKBWRlbGF5GAMgASgDUgVkZWxheRIO"
    "CgJhdBgEIAEoA1ICYXQSGgoIcHJpb3JpdHkYBSABKAlSCHByaW9yaXR5EhQKBXF1ZXVlGAYgASgJUgVx"
    "dWV1ZSIUChJSZXNjaGVkdWxlUmVzcG9uc2UiYQoURWRpdFNjaGVkdWxlc1JlcXVlc3QSFgoGYWN0aW9u"
    "GAEgASgJUgZhY3Rpb24SMQoFZWRpdHMYAiADKAsyGy5lc2NhcGVtZW50LnYxLlNjaGVkdWxlRWRpdFIF"
    "ZWRpdHMimQIKDFNjaGVkdWxlRWRpdBIOCgJpZBgBIAEoCVICaWQSFgoGZmllbGRzGAIgASgMUgZmaWVs"
    "ZHMSEAoDcnVuGAMgASgMUgNydW4SNQoGcmVjb3JkGAQgASgLMh0uZXNjYXBlbWVudC52MS5TY2hlZHVs"
    "ZVJlY29yZFIGcmVjb3JkEiMKDXpvbmVfcmVzb2x2ZWQYBSABKAhSDHpvbmVSZXNvbHZlZBIhCgxvcHRp"
    "b25fZmxhZ3MYBiABKA1SC29wdGlvbkZsYWdzEikKEGV4cGxpY2l0X29wdGlvbnMYByADKAlSD2V4cGxp"
    "Y2l0T3B0aW9ucxIlCg5oYW5kbGVyX3RlbmFudBgIIAEoCVINaGFuZGxlclRlbmFudCKAAQoVRWRpdFNj"
    "aGVkdWxlc1Jlc3BvbnNlEjcKB3Jlc3VsdHMYASADKAsyHS5lc2NhcGVtZW50LnYxLlNjaGVkdWxlUmVz"
    "dWx0UgdyZXN1bHRzEi4KE3JlYWRfaGFuZGxlcl90ZW5hbnQYAiABKAhSEXJlYWRIYW5kbGVyVGVuYW50"
    "IpUCCg5TY2hlZHVsZVJlc3VsdBIYCgdvdXRjb21lGAEgASgJUgdvdXRjb21lEhIKBGNvZGUYAiABKA1S"
    "BGNvZGUSGAoHbWVzc2FnZRgDIAEoCVIHbWVzc2FnZRIqCgVmYXVsdBgEIAEoCzIULmVzY2FwZW1lbnQu"
    "djEuRmF1bHRSBWZhdWx0EhQKBWZpZWxkGAUgASgJUgVmaWVsZBIUCgVtb3ZlZBgGIAEoCFIFbW92ZWQS"
    "JwoPcHJldmlvdXNfdGVuYW50GAcgASgJUg5wcmV2aW91c1RlbmFudBI6Cgh3YXJuaW5ncxgIIAMoCzIe"
    "LmVzY2FwZW1lbnQudjEuU2NoZWR1bGVXYXJuaW5nUgh3YXJuaW5ncyI5Cg9TY2hlZHVsZVdhcm5pbmcS"
    "EgoEa2luZBgBIAEoCVIEa2luZBISCgR0ZXh0GAIgASgJUgR0ZXh0Iq8CChRSZWFkU2NoZWR1bGVzUmVx"
    "dWVzdBIOCgJpZBgBIAEoCVICaWQSGAoHdGVuYW50cxgCIAMoCVIHdGVuYW50cxIUCgV0YXNrcxgDIAMo"
    "CVIFdGFza3MSFgoGcXVldWVzGAQgAygJUgZxdWV1ZXMSFgoGcHJlZml4GAUgASgJUgZwcmVmaXgSEgoE"
    "dGV4dBgGIAEoCVIEdGV4dBIbCglieV9wYXVzZWQYByABKAhSCGJ5UGF1c2VkEhYKBnBhdXNlZBgIIAEo"
    "CFIGcGF1c2VkEhgKB2ZhaWxpbmcYCSABKAhSB2ZhaWxpbmcSFAoFYWZ0ZXIYCiABKAlSBWFmdGVyEhQK"
    "BWxpbWl0GAsgASgNUgVsaW1pdBIYCgdyZWNvcmRzGAwgASgIUgdyZWNvcmRzImYKFVJlYWRTY2hlZHVs"
    "ZXNSZXNwb25zZRI5CglzY2hlZHVsZXMYASADKAsyGy5lc2NhcGVtZW50LnYxLlNjaGVkdWxlSW5mb1IJ"
    "c2NoZWR1bGVzEhIKBG1vcmUYAiABKAhSBG1vcmUimAIKDFNjaGVkdWxlSW5mbxIOCgJpZBgBIAEoCVIC"
    "aWQSGAoHdmVyc2lvbhgCIAEoBFIHdmVyc2lvbhISCgR0YXNrGAMgASgJUgR0YXNrEhQKBXF1ZXVlGAQg"
    "ASgJUgVxdWV1ZRIWCgZ0ZW5hbnQYBSABKAlSBnRlbmFudBIWCgZwYXVzZWQYBiABKAhSBnBhdXNlZBIa"
    "CghkZWNsYXJlZBgHIAEoCFIIZGVjbGFyZWQSEgoEbmV4dBgIIAEoA1IEbmV4dBIeCgpkZWZpbml0aW9u"
    "GAkgASgMUgpkZWZpbml0aW9uEhYKBnJlY29yZBgKIAEoDFIGcmVjb3JkEhwKCWluaGVyaXRlZBgLIAEo"
    "DFIJaW5oZXJpdGVkMq0ECgdXb3JrZXJzEj8KBE9wZW4SGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0"
    "GhsuZXNjYXBlbWVudC52MS5PcGVuUmVzcG9uc2USQAoEV29yaxIZLmVzY2FwZW1lbnQudjEuRnJvbVdv"
    "cmtlchoZLmVzY2FwZW1lbnQudjEuRnJvbUxlYWRlcigBMAESRQoGUmVwb3J0EhwuZXNjYXBlbWVudC52"
    "MS5SZXBvcnRSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5SZXBvcnRSZXNwb25zZRJRCgpDaGVja3BvaW50"
    "EiAuZXNjYXBlbWVudC52MS5DaGVja3BvaW50UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuQ2hlY2twb2lu"
    "dFJlc3BvbnNlEjwKA1NheRIZLmVzY2FwZW1lbnQudjEuU2F5UmVxdWVzdBoaLmVzY2FwZW1lbnQudjEu"
    "U2F5UmVzcG9uc2USPwoEV2FpdBIaLmVzY2FwZW1lbnQudjEuV2FpdFJlcXVlc3QaGy5lc2NhcGVtZW50"
    "LnYxLldhaXRSZXNwb25zZRJCCgVTdGVwcxIbLmVzY2FwZW1lbnQudjEuU3RlcHNSZXF1ZXN0GhwuZXNj"
    "YXBlbWVudC52MS5TdGVwc1Jlc3BvbnNlEkIKBUNsb3NlEhsuZXNjYXBlbWVudC52MS5DbG9zZVJlcXVl"
    "c3QaHC5lc2NhcGVtZW50LnYxLkNsb3NlUmVzcG9uc2UyrgEKDERlY2xhcmF0aW9ucxJUCgtTZXREZWZh"
    "dWx0cxIhLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5TZXRE"
    "ZWZhdWx0c1Jlc3BvbnNlEkgKB0RlY2xhcmUSHS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0Gh4u"
    "ZXNjYXBlbWVudC52MS5EZWNsYXJlUmVzcG9uc2Uy3QMKBFJ1bnMSSAoHRW5xdWV1ZRIdLmVzY2FwZW1l"
    "bnQudjEuRW5xdWV1ZVJlcXVlc3QaHi5lc2NhcGVtZW50LnYxLkVucXVldWVSZXNwb25zZRI8CgNHZXQS"
    "GS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlJ1blJlc3BvbnNlEj4KBUF3"
    "YWl0EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI/"
    "CgRMaXN0EhouZXNjYXBlbWVudC52MS5MaXN0UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuTGlzdFJlc3Bv"
    "bnNlEkIKBkNhbmNlbBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuQ2Fu"
    "Y2VsUmVzcG9uc2USRQoGU2lnbmFsEhwuZXNjYXBlbWVudC52MS5TaWduYWxSZXF1ZXN0Gh0uZXNjYXBl"
    "bWVudC52MS5TaWduYWxSZXNwb25zZRJBCgRMb2dzEhouZXNjYXBlbWVudC52MS5Mb2dzUmVxdWVzdBob"
    "LmVzY2FwZW1lbnQudjEuTG9nc1Jlc3BvbnNlMAEywwEKCVNjaGVkdWxlcxJaCg1FZGl0U2NoZWR1bGVz"
    "EiMuZXNjYXBlbWVudC52MS5FZGl0U2NoZWR1bGVzUmVxdWVzdBokLmVzY2FwZW1lbnQudjEuRWRpdFNj"
    "aGVkdWxlc1Jlc3BvbnNlEloKDVJlYWRTY2hlZHVsZXMSIy5lc2NhcGVtZW50LnYxLlJlYWRTY2hlZHVs"
    "ZXNSZXF1ZXN0GiQuZXNjYXBlbWVudC52MS5SZWFkU2NoZWR1bGVzUmVzcG9uc2UyXwoKUnVuVXBkYXRl"
    "cxJRCgpSZXNjaGVkdWxlEiAuZXNjYXBlbWVudC52MS5SZXNjaGVkdWxlUmVxdWVzdBohLmVzY2FwZW1l"
    "bnQudjEuUmVzY2hlZHVsZVJlc3BvbnNlMmkKD05hbWVkUnVuVXBkYXRlcxJWCgpSZXNjaGVkdWxlEiUu"
    "ZXNjYXBlbWVudC52MS5OYW1lZFJlc2NoZWR1bGVSZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5SZXNjaGVk"
    "dWxlUmVzcG9uc2UysgEKB1N0cmVhbXMSVAoLQXBwZW5kSXRlbXMSIS5lc2NhcGVtZW50LnYxLkFwcGVu"
    "ZEl0ZW1zUmVxdWVzdBoiLmVzY2FwZW1lbnQudjEuQXBwZW5kSXRlbXNSZXNwb25zZRJRCgpSZWFkU3Ry"
    "ZWFtEiAuZXNjYXBlbWVudC52MS5SZWFkU3RyZWFtUmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVhZFN0"
    "cmVhbVJlc3BvbnNlMpABCglSdW5Mb29rdXASPwoERmluZBIaLmVzY2FwZW1lbnQudjEuRmluZFJlcXVl"
    "c3QaGy5lc2NhcGVtZW50LnYxLkZpbmRSZXNwb25zZRJCCgVXYXRjaBIbLmVzY2FwZW1lbnQudjEuV2F0"
    "Y2hSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5XYXRjaFJlc3BvbnNlMqsBCg9Xb3JrZmxvd1VwZGF0ZXMS"
    "RQoGVXBkYXRlEhwuZXNjYXBlbWVudC52MS5TaWduYWxSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5VcGRh"
    "dGVSZXNwb25zZRJRCgpBd2FpdFJlcGx5EiAuZXNjYXBlbWVudC52MS5Bd2FpdFJlcGx5UmVxdWVzdBoh"
    "LmVzY2FwZW1lbnQudjEuQXdhaXRSZXBseVJlc3BvbnNlMqEBCgVTaXRlcxJLCghPcGVuU2l0ZRIeLmVz"
    "Y2FwZW1lbnQudjEuT3BlblNpdGVSZXF1ZXN0Gh8uZXNjYXBlbWVudC52MS5PcGVuU2l0ZVJlc3BvbnNl"
    "EksKCFN5bmNTaXRlEh4uZXNjYXBlbWVudC52MS5TeW5jU2l0ZVJlcXVlc3QaHy5lc2NhcGVtZW50LnYx"
    "LlN5bmNTaXRlUmVzcG9uc2UyXAoKU2l0ZUNsYWltcxJOCglDbGFpbVJ1bnMSHy5lc2NhcGVtZW50LnYx"
    "LkNsYWltUnVuc1JlcXVlc3QaIC5lc2NhcGVtZW50LnYxLkNsYWltUnVuc1Jlc3BvbnNlMlgKCVNpdGVD"
    "YWxscxJLCghFeGNoYW5nZRIeLmVzY2FwZW1lbnQudjEuRXhjaGFuZ2VSZXF1ZXN0Gh8uZXNjYXBlbWVu"
    "dC52MS5FeGNoYW5nZVJlc3BvbnNlQjtaOWdpdGh1Yi5jb20vZXNjYXBlbWVudC1nby9zY2hlZHVsZXIv"
    "d29ya2VyL3JlbW90ZS9yZW1vdGVwYmIGcHJvdG8z"
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
SiteCall = _message("escapement.v1.SiteCall")
ExchangeRequest = _message("escapement.v1.ExchangeRequest")
ExchangeResponse = _message("escapement.v1.ExchangeResponse")
ClaimRunsRequest = _message("escapement.v1.ClaimRunsRequest")
ClaimRunsResponse = _message("escapement.v1.ClaimRunsResponse")
HeldRun = _message("escapement.v1.HeldRun")
SyncSiteRequest = _message("escapement.v1.SyncSiteRequest")
SiteDeletion = _message("escapement.v1.SiteDeletion")
SyncSiteResponse = _message("escapement.v1.SyncSiteResponse")
OpenSiteRequest = _message("escapement.v1.OpenSiteRequest")
OpenSiteResponse = _message("escapement.v1.OpenSiteResponse")
OpenRequest = _message("escapement.v1.OpenRequest")
ProcessExit = _message("escapement.v1.ProcessExit")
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
NamedRescheduleRequest = _message("escapement.v1.NamedRescheduleRequest")
RescheduleResponse = _message("escapement.v1.RescheduleResponse")
EditSchedulesRequest = _message("escapement.v1.EditSchedulesRequest")
ScheduleEdit = _message("escapement.v1.ScheduleEdit")
EditSchedulesResponse = _message("escapement.v1.EditSchedulesResponse")
ScheduleResult = _message("escapement.v1.ScheduleResult")
ScheduleWarning = _message("escapement.v1.ScheduleWarning")
ReadSchedulesRequest = _message("escapement.v1.ReadSchedulesRequest")
ReadSchedulesResponse = _message("escapement.v1.ReadSchedulesResponse")
ScheduleInfo = _message("escapement.v1.ScheduleInfo")

_pool.AddSerializedFile(base64.b64decode(
    "Ch5lc2NhcGVtZW50L3B5dGhvbi9zdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1"
    "cxI5CgdkZXRhaWxzGAMgAygLMh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxz"
    "Ij8KDFN0YXR1c0RldGFpbBIZCgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIF"
    "dmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")
